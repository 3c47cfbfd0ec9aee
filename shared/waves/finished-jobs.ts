import type { FinishedJob } from "../contract/api/run-status.ts";
import { shortenDigest } from "../contract/documents/schema-types.ts";
import { compareVersions } from "../version-order.ts";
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

/**
 * Returns the planned sites that run a higher version than the target. If `published` does not have
 * the version of a site, the order of publication decides.
 */
export function sitesWithHigherVersion(
  { waves }: Plan,
  fleet: readonly PlanSite[],
  target: Target,
  published: readonly Pick<Target, "digest" | "version" | "pair">[],
): PlanSite[] {
  const planned = new Set(waves.flatMap(({ sites }) => sites));
  const byDigest = new Map(published.map((version) => [shortenDigest(version.digest), version]));
  const goesDown = (member: PlanSite): boolean => {
    const running = byDigest.get(runningAt(member, target.bundle)?.digest ?? "");
    return running === undefined ? isDowngrade(member, target) : compareVersions(running, target) > 0;
  };
  return fleet.filter((member) => planned.has(member.id) && goesDown(member));
}

/** Counts the Jobs at the planned sites that run a higher version than the target. */
export function jobsOfDowngrades(...args: Parameters<typeof sitesWithHigherVersion>): FinishedJob[] {
  return finishedJobsAt(sitesWithHigherVersion(...args), args[2].bundle);
}
