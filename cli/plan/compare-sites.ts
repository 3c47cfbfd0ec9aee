/** This file ends the plan of the scheduled job: it says whether each site follows `main`. */

import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { historyOf } from "./fleet-state.ts";
import { refusalOf } from "./rollout-notes.ts";
import { siteDifferences, type Wanted } from "./site-differences.ts";
import type { Planning } from "./versions/move.ts";

/** The hub polls the repository, so it may take this long to read a change. */
const UNREAD_MS = 3_600_000;

export function compareSites({ state, runs: preview, plan }: Planning): void {
  const { hub, rollouts, records, now } = state;
  if (hub?.sites === undefined) return;
  const { rows, list, changedAt } = hub.sites;
  const { runs, commit, unread, ...seen } = list;
  const isRecent = (time: number): boolean => now - time < UNREAD_MS;
  const wanted: Wanted[] = [];
  for (const rollout of rollouts) {
    const { name, file, spec } = rollout;
    const { versions } = historyOf(state, spec.bundle);
    const published = versions.find(({ manifest }) => manifest.version === spec.version);
    // A token with a limited role does not see every rollout that the hub has read.
    const isLeftOut =
      preview.starting.has(name) ||
      (commit?.read === true
        ? commit.changedSince.includes(name) || !seen.rollouts.some((each) => each.name === name)
        : isRecent(changedAt.get(file) ?? now));
    const run = runs.findLast((each) => each.rollout === name);
    wanted.push({ name, spec, published, isCompared: !isLeftOut, refusal: refusalOf(seen, rollout), run });
  }
  const sites = [...records.values()].flatMap(({ before, record }) => {
    const row = rows.get(record.id);
    const isNew = before !== record || isRecent(Date.parse(record.createdAt));
    if (row === undefined || record.retired === true) return [];
    return isNew && !equalJson(row.labels, record.labels) ? [] : { record, row };
  });
  for (const { text, isDecided } of siteDifferences(wanted, sites, unread))
    plan.notice(isDecided ? "warning" : "waiting", [], text);
}
