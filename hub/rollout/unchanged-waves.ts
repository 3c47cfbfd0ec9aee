import { isReportOf, isSettled } from "../../shared/messages/report.ts";
import { ownValue } from "../../shared/own-value.ts";
import { type Plan, type Target } from "../common/waves/plan.ts";
import { type FleetMember } from "../fleet/site.ts";
import { itemOf } from "./sites/evidence.ts";

/** From this index on, all sites of the waves have the target, with their present site record. */
export function firstUnchangedWave({ waves }: Plan, fleet: readonly FleetMember[], target: Target): number {
  const { bundle, digest, values } = target;
  const hasTarget = ({ site, assigned, record }: FleetMember) => {
    const [item, last] = [itemOf(site, bundle), ownValue(assigned, bundle)];
    // A site with another assignment may have changed since its last report.
    const isOtherAssigned = last !== undefined && (last.digest !== digest || last.values !== values);
    return !isOtherAssigned && item !== undefined && isSettled(item) && isReportOf(item, { digest, values, record });
  };
  const unchanged = new Set(fleet.filter(hasTarget).map(({ id }) => id));
  return waves.findLastIndex(({ sites }) => sites.some((site) => !unchanged.has(site))) + 1;
}
