import type { PlanSite } from "./plan.ts";
import { stratify } from "./stratify.ts";

/**
 * Takes the sites with an unfinished version first, so that a fix reaches them early, and daily
 * merges do not scatter versions over the fleet. An avoided site is taken only if no other is left.
 */
export function chooseSites(
  count: number,
  matching: readonly PlanSite[],
  spread: readonly string[],
  avoided: ReadonlySet<PlanSite>,
): readonly PlanSite[] {
  const rankOf = (member: PlanSite): number =>
    avoided.has(member) ? Number.POSITIVE_INFINITY : (member.unfinishedWave ?? Number.MAX_SAFE_INTEGER);
  const chosen: PlanSite[] = [];
  for (const [, members] of [...Map.groupBy(matching, rankOf)].toSorted(([a], [b]) => a - b))
    if (chosen.length < count) chosen.push(...stratify(spread, members, count - chosen.length));
  return chosen;
}
