import type { MachineWarning } from "../contract/facts.ts";
import type { SiteView } from "../contract/fleet.ts";
import { hasWantedFailed, type ShownCondition, type SiteState, type SiteWarning, WARNING } from "./labels.ts";
import { networkProblems } from "./network-problems.ts";
import { healthOf } from "./site-health.ts";

/** A site has one condition, and any number of warnings. */
export const SITE_WARNINGS = Object.keys(WARNING) as SiteWarning[];

/** A site that counts as unhealthy is shown as unhealthy, whatever its first cause is. */
export function shownCondition(site: SiteView): ShownCondition {
  const { condition, cause, bundles } = site;
  if (condition !== "failed" && condition !== "moving") return condition;
  const health = healthOf(site, bundles);
  if (health === "unhealthy") return health;
  if (condition === "moving") return health === "updating" ? condition : "waiting";
  if (cause?.code !== "failed" || health === "offline" || health === "unknown") return condition;
  return bundles.some(hasWantedFailed) ? "rolledBack" : "refused";
}

/** Whether a version that the site runs has crashed there in the last day. */
export function hasCrashes({ condition, bundles }: Pick<SiteView, "condition" | "bundles">): boolean {
  return condition !== "retired" && bundles.some(({ crashes }) => (crashes?.lastDay ?? 0) > 0);
}

/** A retired site has no warnings. */
export function warningsOf(site: SiteView): SiteWarning[] {
  const {
    condition,
    barred,
    withheld,
    heldSince,
    suspended,
    bundles,
    behind = [],
    unproven,
    reconnectSeconds,
    facts,
  } = site;
  if (condition === "retired") return [];
  const warns = (warning: MachineWarning) => facts?.warnings.some(({ code }) => code === warning) === true;
  const applies: Readonly<Record<SiteWarning, boolean>> = {
    barred: barred !== null,
    crashing: hasCrashes({ condition, bundles }),
    withheld: withheld !== null,
    held: heldSince != null,
    suspended: suspended !== undefined,
    flagged: bundles.some(({ flags }) => flags.some((flag) => flag !== "no-return")),
    ahead: bundles.some(({ ahead }) => ahead !== null),
    behind: behind.length > 0,
    unproven: unproven === true,
    reconnecting: reconnectSeconds !== undefined,
    network: networkProblems(site).length > 0,
    node: warns("node"),
    disk: warns("disk"),
    clock: warns("clock"),
    kubeCertificate: warns("kubeCertificate"),
  };
  return SITE_WARNINGS.filter((warning) => applies[warning]);
}

/**
 * Each site is in the list of its condition, and in the list of each of its warnings. A site that
 * has failed and is offline is in both of these lists.
 */
export function sitesByState(sites: readonly SiteView[]): ReadonlyMap<SiteState, readonly SiteView[]> {
  const byState = new Map<SiteState, SiteView[]>();
  for (const site of sites) {
    const states: SiteState[] = [shownCondition(site), ...warningsOf(site)];
    if (site.condition === "failed" && site.connection === "offline") states.push("offline");
    for (const state of states) {
      const list = byState.get(state);
      if (list === undefined) byState.set(state, [site]);
      else list.push(site);
    }
  }
  return byState;
}
