/** This file counts the fleet's sites for its headline, and for the line of counts under it. */
import type { HealthCounts, SiteView } from "../contract/fleet.ts";
import { CONDITION, type ShownCondition } from "./labels.ts";
import { countHealth, type Health, healthOf } from "./site-health.ts";
import { shownCondition } from "./site-warnings.ts";

export function fleetHealth(sites: readonly SiteView[]): HealthCounts {
  const failed = sites.filter((site) => shownCondition(site) === "failed").length;
  return { ...countHealth(sites.map((site) => healthOf(site, site.bundles))), ...(failed > 0 && { failed }) };
}

/** The headline counts these states of health, even at a site that has a more urgent condition. */
const IN_HEADLINE = ["offline", "unknown", "updating"] as const satisfies Health[];

/** For example: `3 failed (1 of them offline), 2 offline, 35 healthy`. */
export function describeConditions(sites: readonly SiteView[]): string {
  const byCondition = Object.groupBy(sites, shownCondition);
  const counts = Object.entries(CONDITION).flatMap(([condition, { text }]) => {
    const group = byCondition[condition as ShownCondition];
    if (group === undefined) return [];
    const byHealth = Map.groupBy(group, (site) => healthOf(site, site.bundles));
    const also = IN_HEADLINE.filter((health) => health !== text && byHealth.has(health)).map(
      (health) => `${byHealth.get(health)?.length} of them ${health}`,
    );
    return `${group.length} ${text}${also.length === 0 ? "" : ` (${also.join(", ")})`}`;
  });
  return counts.join(", ");
}
