import type { FinishedJob } from "../common/contract/run-status.ts";
import type { FleetMember } from "../fleet/site.ts";
import type { Plan, Target } from "./run.ts";
import { isDowngrade } from "./sites/eligibility.ts";
import { itemOf } from "./sites/evidence.ts";

/** Jobs that these sites ran in their last upgrade. A rollback does not undo them. */
export function finishedJobsAt(members: Iterable<FleetMember>, bundle: string): FinishedJob[] {
  const counts = new Map<string, number>();
  for (const { site } of members) {
    for (const job of itemOf(site, bundle)?.jobs ?? []) counts.set(job, (counts.get(job) ?? 0) + 1);
  }
  return [...counts].map(([job, sites]) => ({ job, sites })).toSorted((a, b) => (a.job < b.job ? -1 : 1));
}

export function jobsOfDowngrades({ waves }: Plan, fleet: readonly FleetMember[], target: Target): FinishedJob[] {
  const planned = new Set(waves.flatMap(({ sites }) => sites));
  const downgraded = fleet.filter((member) => planned.has(member.id) && isDowngrade(member, target));
  return finishedJobsAt(downgraded, target.bundle);
}
