/**
 * A site follows `main` if it runs what a rollout file says, if a run is bringing that, or if it is
 * offline, held or failed, which the hub's alerts cover. This file explains every other site.
 */

import type { RunView } from "../../shared/contract/api/fleet.ts";
import type { SiteRow } from "../../shared/contract/api/site.ts";
import { matchesLabels } from "../../shared/contract/documents/label-selector.ts";
import type { Rollout } from "../../shared/contract/documents/rollout.ts";
import { matchesAnyPattern, shortenDigest } from "../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { hashValues } from "../../shared/render/values-hash.ts";
import { command } from "../../shared/texts/behind-reasons.ts";
import { decisiveReason } from "../../shared/texts/verdict.ts";
import { isInScope } from "../../shared/verify/bundle.ts";
import type { PublishedVersion } from "../git/bundle-history.ts";
import { someOf } from "./plan.ts";

/** Describes a rollout file of `main`, with the hub's last run of it. */
export interface Wanted {
  name: string;
  spec: Rollout;
  published: PublishedVersion | undefined;
  /** Is false if the hub has other content of the file, or if the job starts a run for it. */
  isCompared: boolean;
  /** Says why the hub gives the file's version to no further site. */
  refusal?: string | null;
  run: RunView | undefined;
}

export interface ComparedSite {
  record: SiteRecord;
  row: SiteRow;
}

/** Sites with the same `cause` share a line, which has the `advice` of the first one. */
interface Difference {
  cause: string;
  advice: string;
  isPause?: true;
  /** Is true if a person has decided that the site stays behind, so that nothing is left to do. */
  isDecided?: boolean;
}

/** These blockers end by themselves. */
const WAITS: ReadonlySet<string> = new Set(["freeze", "mirror", "after", "queued"]);
const HELD_OR_FAILED: ReadonlySet<string> = new Set(["held", "failed", "step-failed", "no-rollback"]);
const DECISIONS: ReadonlySet<string> = new Set(["pinned", "skipped"]);

/** `unread` says why the hub may not have read `main`. */
export function siteDifferences(
  all: readonly Wanted[],
  sites: readonly ComparedSite[],
  unread?: string,
): { text: string; isDecided: boolean }[] {
  const found = sites.flatMap(({ record, row }) => {
    if (isAway(row)) return [];
    const byBundle = Map.groupBy(
      all.filter((wanted) => isMeantFor(wanted, record)),
      ({ spec }) => spec.bundle,
    );
    const differences = [...byBundle.values()].flatMap((files) => {
      // If several files select the site, it may follow any of them.
      const each = files.map((wanted) => differenceAt(row, wanted, all, unread));
      return each.find((one) => one?.isPause) ?? (each.includes(null) ? [] : (each[0] ?? []));
    });
    // People at the site may run a bundle that the hub has never assigned.
    const left = row.bundles.filter(
      (each) => each.wanted && each.digest && !each.removes && !byBundle.has(each.bundle),
    );
    return [...differences, ...left.map(leftBehind)].map((each) => ({ ...each, site: record.id }));
  });
  return [...Map.groupBy(found, ({ cause }) => cause)].map(([cause, same]) => ({
    text: `at ${someOf(same.map(({ site }) => site).toSorted())}, ${cause}. ${same[0]?.advice}`,
    isDecided: same.every(({ isDecided }) => isDecided),
  }));
}

function isAway({ connection, stale, visitedAt, held, barred }: SiteRow): boolean {
  return connection !== "online" || stale || visitedAt !== undefined || held !== null || barred !== null;
}

function isMeantFor({ spec, published }: Wanted, record: SiteRecord): boolean {
  const isSelected = matchesLabels(spec.sites, record.labels) && matchesAnyPattern(record.bundles, spec.bundle);
  return isSelected && (published === undefined || isInScope(published.manifest, record));
}

function leftBehind({ bundle }: { bundle: string }): Difference {
  return {
    cause: `${bundle} runs without updates, because no rollout file gives it to these sites`,
    advice: `Select them in a rollout file, or run \`skerry bundle remove ${bundle} --selector LABELS\`.`,
  };
}

/** Returns null if the site follows this file. */
function differenceAt(
  row: SiteRow,
  { name, spec, published, isCompared, refusal, run }: Wanted,
  all: readonly Wanted[],
  unread: string | undefined,
): Difference | null {
  if (!isCompared || published === undefined) return null;
  const [digest, values] = [shortenDigest(published.digest), hashValues(spec.values)];
  const item = row.bundles.find(({ bundle }) => bundle === spec.bundle);
  const hasNothing = (item?.digest ?? null) === null || item?.removes === true;
  if (published.manifest.remove === true ? hasNothing : item?.digest === digest && item.values === values) return null;
  const lacks = `${spec.bundle} ${spec.version} of rollouts/${name}.yaml is missing`;
  if (refusal) return { cause: lacks, advice: `No run brings it, because ${refusal}.` };
  const start =
    unread === undefined ? `To bring it, run ${command(`rollout start ${name}`)}.` : `Repair the hub. ${unread}`;
  const noRun = { cause: `${lacks}, and no run brings it`, advice: start };
  if (run?.digest !== published.digest || hashValues(run.values) !== values) return noRun;
  const pauses = run.blockers?.filter(({ kind }) => !WAITS.has(kind)) ?? [];
  if (pauses.some(({ kind }) => kind !== "fleet")) {
    const advice = run.next || `To go on, run ${command(`rollout resume ${name}`)}.`;
    return { cause: `${lacks}, because the run ${run.id} is paused`, advice, isPause: true };
  }
  if (pauses.length > 0) {
    const advice = `To go on, run ${command("fleet resume")}.`;
    return { cause: `${lacks}, because the fleet is paused`, advice, isDecided: true };
  }
  const { rollout: awaited, forSeconds } = decisiveReason(run, "after")?.figures ?? {};
  if (awaited !== undefined && forSeconds === undefined) {
    const isComing = all.some((other) => other.name === awaited && other.spec.version === spec.version);
    const advice = `Write the version of that rollout into rollouts/${name}.yaml, or remove \`after\` from it.`;
    if (!isComing) return { cause: `${lacks}, and waits for ${awaited}, which does not get it`, advice };
  }
  const behind = row.behind?.find(({ bundle }) => bundle === spec.bundle);
  const hasFailed = [item?.failed, ...(item?.refused ?? [])].some((each) => each?.digest === digest);
  if (hasFailed || (behind && (!behind.needsPerson || HELD_OR_FAILED.has(behind.reason)))) return null;
  // An archived run has no `blockers`.
  if (behind === undefined) return run.blockers !== undefined && run.verbs.includes("start") ? noRun : null;
  return {
    cause: `${lacks} (${behind.reason})`,
    advice: `${row.id} ${behind.message}. ${behind.reason === "skipped" ? start : behind.next}`,
    isDecided: DECISIONS.has(behind.reason),
  };
}
