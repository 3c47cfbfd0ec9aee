/** This file writes the title and the lines of an alert about an entry of the status. */

import type { FindingView } from "../../../shared/contract/api/finding.ts";
import type { Statement, StatusEntry } from "../../../shared/contract/api/status.ts";
import { groupKey } from "../../../shared/findings/causes.ts";
import { PAUSE_CAUSES } from "../../../shared/findings/status/entries.ts";
import { entryHref } from "../../../shared/findings/status/links.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import { withSiteNames } from "../../../shared/texts/site-words.ts";
import type { RunSnapshot } from "../../views/snapshot.ts";
import type { Problem } from "./next-alerts.ts";
import { oneLine } from "./notification.ts";
import { suspectOf } from "./suspects.ts";

const MAX_SITES = 10;
const MAX_ROLLOUTS = 3;

/** `findings` are those of the entry, and of the entries that it explains. */
export function textsOf(
  entry: StatusEntry,
  findings: readonly FindingView[],
  runs: readonly RunSnapshot[],
  names: ReadonlyMap<string, string>,
): ReturnType<Problem["describe"]> {
  const { cause, bundle, sites, explains, next } = entry;
  const suspect = sites.count === 0 ? undefined : suspectOf(findings, runs);
  const { paused = [], others = [] } = Object.groupBy(explains, (each) =>
    PAUSE_CAUSES.has(each.cause) && PAUSE_CAUSES.has(cause) ? "paused" : "others",
  );
  const lines = [
    ...entry.lines,
    ...others.flatMap((each) => [`${titleOf(each)}${sitesOf(each, findings)}`, ...each.lines]),
    ...alsoPaused(paused),
    ...[next, suspect?.why, suspect?.next].flatMap((line) => line || []),
  ];
  // A backend that fails everywhere must not look like the fault of a version at a few canaries.
  const after = suspect && 2 * suspect.sites >= sites.count ? ` after the update to ${suspect.name}` : "";
  const named = (text: string): string => oneLine(withSiteNames(text, names));
  return { cause, bundle, title: named(`${titleOf(entry)}${after}`), lines: lines.map(named), path: entryHref(entry) };
}

function titleOf({ title, because }: Statement): string {
  return because ? `${title}, ${because}` : title;
}

/** The sites of a paused run get no alert of their own, so this one must name them. */
function sitesOf({ key, sites, linesNameSites }: Statement, findings: readonly FindingView[]): string {
  if (sites.count < 2 || linesNameSites) return "";
  const ids = new Set(findings.flatMap((finding) => (groupKey(finding) === key && finding.site) || []));
  return `: ${listFirst([...ids], MAX_SITES, sites.count)}`;
}

function alsoPaused(paused: readonly Statement[]): string[] {
  const rollouts = paused.flatMap(({ rollout }) => rollout ?? []);
  if (rollouts.length === 0) return [];
  return [
    `The version is also paused in ${formatCount(rollouts.length, "other rollout")}: ${listFirst(rollouts, MAX_ROLLOUTS)}.`,
  ];
}
