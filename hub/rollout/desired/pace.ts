import { waitsForOtherRollout } from "../facts/blockers.ts";
import type { SiteCounts } from "../facts/site-counts.ts";
import { type Run, rulesOf } from "../model/run.ts";
import { UPDATING } from "../model/site-progress.ts";

const MINUTE_MS = 60_000;

/**
 * Returns true if the run's pace lets one more site start, and uses up a slot each time it does.
 * The function is null while a hub that has just started waits for its sites and starts nothing
 * new.
 */
export type TakeSlot = ((run: Run) => boolean) | null;

export interface CountedRun {
  run: Run;
  counts: SiteCounts;
}

/**
 * Returns how many more sites of a run may start. `others` are the runs of the same rollout that
 * also move sites, such as an earlier rollback, and they use up slots too. Offline sites use no
 * slot, so a power cut in one region does not hold up the rollout.
 */
export function freeSlots(own: CountedRun, others: readonly CountedRun[], now: number): number {
  const { run, counts } = own;
  const { pace } = rulesOf(run);
  if (pace === undefined) return Number.POSITIVE_INFINITY;
  const { concurrent = Number.POSITIVE_INFINITY, perMinute = Number.POSITIVE_INFINITY, ramp } = pace;
  const done = counts.count(null, [run.revert === undefined ? "succeeded" : "reverted"]);
  // The ramp does not apply while sites prepare, because preparing changes nothing at a site.
  const isRamped = ramp !== undefined && run.stage.kind !== "preparing";
  const rampLimit = isRamped ? Math.max(1, Math.ceil(ramp * done)) : Number.POSITIVE_INFINITY;
  const all = [own, ...others];
  const updating = all.reduce((sum, each) => sum + sitesOnTheirWay(each), 0);
  const started = all.reduce((sum, each) => sum + recentAssignments(each.run, now).length, 0);
  return Math.max(0, Math.min(rampLimit - sitesOnTheirWay(own), concurrent - updating, perMinute - started));
}

/**
 * In a reverted run, sites that are still updating take no slot from sites that roll back. In a
 * paused run, a site may stay `preparing` until a person resumes, so it takes no slot either.
 */
function sitesOnTheirWay({ run, counts }: CountedRun): number {
  const isPaused = run.pauses.length > 0 || waitsForOtherRollout(run);
  return counts.count(null, isPaused ? UPDATING : [...UPDATING, "preparing"], [
    run.revert === undefined ? "out" : "rollback",
  ]);
}

export function recordAssignments(run: Run, count: number, now: number): Run {
  if (rulesOf(run).pace?.perMinute === undefined || count === 0) return run;
  return { ...run, slotsTakenAt: [...recentAssignments(run, now), ...Array.from({ length: count }, () => now)] };
}

/** Returns when `perMinute` next allows another site to start. */
export function nextFreeSlot(run: Run, now: number): number {
  return Math.min(Number.POSITIVE_INFINITY, ...recentAssignments(run, now).map((at) => at + MINUTE_MS));
}

function recentAssignments({ slotsTakenAt }: Run, now: number): number[] {
  return slotsTakenAt.filter((at) => at > now - MINUTE_MS);
}
