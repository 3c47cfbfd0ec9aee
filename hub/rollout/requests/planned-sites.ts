import { AppError } from "../../../shared/errors.ts";
import type { Cargo } from "../../../shared/waves/auto-waves.ts";
import { createPlan } from "../../../shared/waves/create-plan.ts";
import type { Plan, PlanSite } from "../../../shared/waves/plan.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { ownerOf } from "../desired/membership.ts";
import { type BundleFacts, isExclusive, runOfFile } from "../facts/bundle-facts.ts";
import { holdOfBundle, holdReason, itemOf, siteState } from "../facts/evidence.ts";
import { keptVersion } from "../facts/newer-versions.ts";
import type { Run } from "../model/run.ts";

const DAY_MS = 86_400_000;

type Order = Pick<Run, "rollout" | "spec" | "target"> & { seed: string; cargo: Cargo };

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
  const { spec, target, seed, cargo } = order;
  const earlier = [runOfFile(facts, order.rollout) ?? [], continued].flat();
  const known = fleet.map((member) => siteToPlan(member, earlier, facts));
  const whole = createPlan(spec, target, known, seed, cargo);
  if (continued.length === 0 && !facts.current.some(isExclusive) && spec.keep === undefined) return whole;
  const own = known.map((member) => ({
    ...member,
    barred: member.barred ?? whyLeftOut(member, order, continued, facts),
  }));
  try {
    return createPlan(spec, target, own, seed, cargo);
  } catch (error) {
    // A wave has only such sites. The file is still valid, and the run shows who has the sites.
    if (error instanceof AppError) return whole;
    throw error;
  }
}

/** Adds what decides which wave the site belongs in. `earlier` are the rollout's last runs. */
export function siteToPlan(member: FleetMember, earlier: readonly Run[], { bundle, now }: BundleFacts): FleetMember {
  const { site, record } = member;
  return {
    ...member,
    ...choiceOf(member, earlier, now),
    isSlow: isSlow(member, now) || holdOfBundle(site, bundle) !== null,
    isVisited: site.report?.imported,
    isAbsent: site.presence !== "online",
    lacksRecord: (itemOf(site, bundle)?.record ?? record) < record,
  };
}

/** Returns true if the site is unlikely to start a version of any bundle soon. */
export function isSlow(member: FleetMember, now: number): boolean {
  const { site } = member;
  if (site.heardAt === 0 || choiceOf(member, [], now).isLongSilent) return true;
  // A ship that is in port now will soon be away for days again. A shop's closed day is shorter.
  if (site.trouble?.ended.silence?.some(([, ms]) => ms >= 2 * DAY_MS)) return true;
  return holdReason(site) !== null || site.report?.body.owner !== undefined;
}

/** Says what speaks for or against the site as a canary, given the rollout's last runs. */
export function choiceOf(
  { id, site: { presence, heardAt, offlineAt = 0 } }: FleetMember,
  earlier: readonly Run[],
  now: number,
): Pick<PlanSite, "isLongSilent" | "unfinishedWave"> {
  const lastSign = presence === "offline" ? Math.max(heardAt, offlineAt) : heardAt;
  const exposed = earlier
    .flatMap(({ stage, sites }) => (stage.kind === "completed" ? [] : (sites.get(id) ?? [])))
    .find(({ updatedAt, exposedAt }) => (updatedAt ?? exposedAt) !== undefined);
  return {
    ...(heardAt > 0 && now - lastSign >= DAY_MS && presence !== "online" && { isLongSilent: true }),
    ...(exposed && { unfinishedWave: exposed.wave }),
  };
}

/** People with a role for this rollout read the reason, so it names no other rollout. */
function whyLeftOut(
  member: FleetMember,
  { rollout, spec }: Order,
  continued: readonly Run[],
  facts: BundleFacts,
): string | undefined {
  const site = siteState(member, facts.bundle);
  const kept = keptVersion({ spec }, site.item?.digest, facts);
  if (kept !== undefined) return `it keeps ${kept}`;
  const owner = ownerOf(site, facts);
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
