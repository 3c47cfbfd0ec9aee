import { compareVersionOrder, shortenDigest, type VersionOrder } from "../../../shared/documents/schema-types.ts";
import { ownValue } from "../../../shared/own-value.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { Run } from "../run.ts";
import { rolloutOf } from "../run-id.ts";
import { highestVersionOrder, itemOf } from "./evidence.ts";

/** Whether the target of a run is a step up or down for one site. */

export type Course = Pick<Run, "rollout" | "target" | "known" | "highest" | "back">;

/**
 * `same`: the site runs this content, or nothing. `ahead`: it has a newer version from another
 * rollout or from a stick, and keeps it.
 */
export type Direction = "up" | "same" | "down" | "ahead";

export function directionOf(run: Course, member: FleetMember): Direction {
  const { target, known = [] } = run;
  const item = itemOf(member.site, target.bundle);
  if (item === undefined || item.digest === shortenDigest(target.digest)) return "same";
  const running = known.find(({ digest }) => shortenDigest(digest) === item.digest)?.pair ?? item.marks?.[0];
  if (running === undefined || compareVersionOrder(running, target.pair) <= 0) return "up";
  const assigned = ownValue(member.assigned, target.bundle);
  const isOfOtherRollout = assigned !== undefined && rolloutOf(assigned.run) !== run.rollout;
  return isOfOtherRollout || compareVersionOrder(running, highestOf(run)) > 0 ? "ahead" : "down";
}

/**
 * Whether the assignment must allow a downgrade. A site may have committed a higher version of this
 * rollout without a report that shows it.
 */
export function needsBack(run: Course, { site }: FleetMember): boolean {
  const { bundle, pair } = run.target;
  return [highestOf(run), highestVersionOrder(site, bundle) ?? pair].some(
    (order) => compareVersionOrder(order, pair) > 0,
  );
}

/** A return from before 0.4.0 does not say where it came from. */
function highestOf({ highest, back, target }: Course): VersionOrder {
  return highest ?? (back ? [Number.MAX_SAFE_INTEGER, 1] : target.pair);
}
