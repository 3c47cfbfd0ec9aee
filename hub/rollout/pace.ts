import type { Run } from "./run.ts";
import type { SiteCounts } from "./sites/site-counts.ts";
import { UPDATING } from "./sites/site-progress.ts";

const MINUTE_MS = 60_000;

/**
 * How many more sites may begin now. Offline sites use no slot: a region without power does not
 * stop the rollout.
 */
export function freeSlots(run: Run, counts: SiteCounts, now: number): number {
  const { pace } = run.spec;
  if (pace === undefined) return Number.POSITIVE_INFINITY;
  const { concurrent = Number.POSITIVE_INFINITY, perMinute = Number.POSITIVE_INFINITY, ramp } = pace;
  // The sites that a reverted run still brings forward take no place from those that go back.
  const updating = counts.count(null, [...UPDATING, "preparing"], [run.revert === undefined ? "out" : "back"]);
  const done = counts.count(null, [run.revert === undefined ? "succeeded" : "reverted"]);
  // A preparation changes nothing at a site, so it does not need others that succeeded before.
  const isRamped = ramp !== undefined && run.stage.kind !== "preparing";
  const rampLimit = isRamped ? Math.max(1, Math.ceil(ramp * done)) : Number.POSITIVE_INFINITY;
  const thisMinute = perMinute - recentAssignments(run, now).length;
  return Math.max(0, Math.min(Math.min(concurrent, rampLimit) - updating, thisMinute));
}

export function recordAssignments(run: Run, count: number, now: number): Run {
  if (run.spec.pace?.perMinute === undefined || count === 0) return run;
  return { ...run, given: [...recentAssignments(run, now), ...Array.from({ length: count }, () => now)] };
}

/** When `perMinute` next has room for another site. */
export function nextFreeSlot(run: Run, now: number): number {
  return Math.min(Number.POSITIVE_INFINITY, ...recentAssignments(run, now).map((at) => at + MINUTE_MS));
}

function recentAssignments({ given = [] }: Run, now: number): number[] {
  return given.filter((at) => at > now - MINUTE_MS);
}
