import {
  compareVersionOrder,
  matchesAnyPattern,
  shortenDigest,
  type VersionOrder,
} from "../contract/documents/schema-types.ts";
import { ownValue } from "../own-value.ts";
import { isInScope } from "../verify/bundle.ts";
import type { ExcludedSite, Target } from "./plan.ts";
import { type PlanSite, runningAt } from "./plan.ts";

/**
 * Returns the reason why the site cannot run the target, or null if it can. The site checks this
 * again against the signed documents.
 */
export function ineligibleReason(member: PlanSite, target: Target): Omit<ExcludedSite, "site"> | null {
  const { bundle, version, pair } = target;
  if (member.barred !== undefined) return { code: "record", why: member.barred };
  if (!isAllowedByRecord(member, bundle)) {
    return { code: "record", why: `its site record does not list the bundle ${bundle}` };
  }
  if (isOutOfScope(member, target)) return { code: "scope", why: `it is outside the signed scope of ${version}` };
  const running = runningAt(member, bundle);
  if (running?.digest === shortenDigest(target.digest)) return null;
  if (isBeforeIrreversiblePhase(member, target))
    return { code: "floor", why: "it has completed an irreversible phase" };
  const floor = floorOf(member, target);
  if (floor === undefined || compareVersionOrder(pair, floor) >= 0) return null;
  return { code: "floor", why: `${version} is older than the oldest version that it may still run (its floor)` };
}

/** Whether the site has completed an irreversible phase, and the target is not newer. */
export function isBeforeIrreversiblePhase(member: PlanSite, { bundle, pair }: Target): boolean {
  const running = runningAt(member, bundle);
  if (running?.flags?.includes("no-return") !== true) return false;
  return running.marks === undefined || compareVersionOrder(pair, running.marks[0]) <= 0;
}

export function isOutOfScope(member: PlanSite, { scope }: Pick<Target, "scope">): boolean {
  return scope !== undefined && !isInScope({ scope }, member);
}

export function isAllowedByRecord(member: PlanSite, bundle: string): boolean {
  return member.barred === undefined && matchesAnyPattern(member.bundles, bundle);
}

/** Whether the site has committed a newer version before, and does not already run the target. */
export function isDowngrade(member: PlanSite, { bundle, pair, digest }: Target): boolean {
  const running = runningAt(member, bundle);
  const highest = running?.marks?.[0];
  if (highest === undefined || compareVersionOrder(highest, pair) <= 0) return false;
  return running?.digest !== shortenDigest(digest);
}

/**
 * Returns the oldest version that the site accepts, or undefined if no limit applies to this
 * target.
 */
function floorOf(member: PlanSite, target: Target): VersionOrder | undefined {
  const item = runningAt(member, target.bundle);
  if (item?.marks === undefined) return ownValue(member.floors, target.bundle);
  const [highest, floor] = item.marks;
  // A site may always go back to its previous version, unless the running version is its own floor.
  const isPrevious = (item.earlier ?? item.previous) === shortenDigest(target.digest);
  return isPrevious && compareVersionOrder(highest, floor) !== 0 ? undefined : floor;
}
