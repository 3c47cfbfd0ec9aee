import type { FinishedJob } from "../contract/run-status.ts";
import { isDowngrade } from "./eligibility.ts";
import type { Plan, Target } from "./plan.ts";
import { type PlanSite, runningAt } from "./plan.ts";

/** Counts the Jobs that these sites ran in their last upgrade. A rollback does not undo them. */
export function finishedJobsAt(members: Iterable<PlanSite>, bundle: string): FinishedJob[] {
  const counts = new Map<string, number>();
  for (const member of members) {
    for (const job of runningAt(member, bundle)?.jobs ?? []) counts.set(job, (counts.get(job) ?? 0) + 1);
  }
  return [...counts].map(([job, sites]) => ({ job, sites })).toSorted((a, b) => (a.job < b.job ? -1 : 1));
}

export function jobsOfDowngrades({ waves }: Plan, fleet: readonly PlanSite[], target: Target): FinishedJob[] {
  const planned = new Set(waves.flatMap(({ sites }) => sites));
  const downgraded = fleet.filter((member) => planned.has(member.id) && isDowngrade(member, target));
  return finishedJobsAt(downgraded, target.bundle);
}
