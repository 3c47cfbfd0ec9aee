import { AppError } from "../../../shared/errors.ts";
import { createPlan } from "../../../shared/waves/create-plan.ts";
import type { Plan } from "../../../shared/waves/plan.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { ownerOf } from "../desired/membership.ts";
import { type BundleFacts, isExclusive } from "../facts/bundle-facts.ts";
import { siteState } from "../facts/evidence.ts";
import type { Run } from "../model/run.ts";

type Order = Pick<Run, "rollout" | "spec" | "target"> & { seed: string };

/**
 * Plans a run without the sites that it will not get, because a first wave of such sites could
 * never pass. `continued` are the runs that it only continues under another name. Throws the errors
 * of `createPlan`.
 */
export function planOwnSites(
  order: Order,
  continued: readonly Run[],
  facts: BundleFacts,
  fleet: readonly FleetMember[],
): Plan {
  const { spec, target, seed } = order;
  const whole = createPlan(spec, target, fleet, seed);
  if (continued.length === 0 && !facts.current.some(isExclusive)) return whole;
  const own = fleet.map((member) => ({
    ...member,
    barred: member.barred ?? whyLeftOut(member, order, continued, facts),
  }));
  try {
    return createPlan(spec, target, own, seed);
  } catch (error) {
    // A wave has only such sites. The file is still valid, and the run shows who has the sites.
    if (error instanceof AppError) return whole;
    throw error;
  }
}

/** People with a role for this rollout read the reason, so it names no other rollout. */
function whyLeftOut(
  member: FleetMember,
  { rollout, spec }: Order,
  continued: readonly Run[],
  facts: BundleFacts,
): string | undefined {
  const owner = ownerOf(siteState(member, facts.bundle), facts);
  if (owner === undefined || owner.run.rollout === rollout) return undefined;
  const before = continued.find((run) => run.rollout === owner.run.rollout);
  if (before !== undefined) {
    const isIgnored = spec.late === "ignore" && !before.sites.has(member.id);
    return isIgnored ? "it joined late, and the rollout file has `late: ignore`" : undefined;
  }
  const staysThere = continued.length > 0 || (isExclusive(owner) && spec.exclusive !== true);
  if (!staysThere) return undefined;
  return owner.run.target.removes ? "another rollout removes the bundle there" : "it belongs to another rollout";
}
