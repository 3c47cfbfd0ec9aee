import type { MachineWarning } from "../contract/facts.ts";
import type { SiteView } from "../contract/fleet.ts";
import { hasWantedFailed, type ShownCondition, type SiteState, type SiteWarning, WARNING } from "./labels.ts";
import { healthOf } from "./site-health.ts";

/** A site has one condition, and any number of warnings. */
export const SITE_WARNINGS = Object.keys(WARNING) as SiteWarning[];

export function shownCondition(site: SiteView): ShownCondition {
  const { condition, cause, bundles } = site;
  const works = condition === "failed" && cause?.code === "failed" && healthOf(site, bundles) === "healthy";
  if (!works) return condition;
  return bundles.some(hasWantedFailed) ? "rolledBack" : "refused";
}

/** A retired site has no warnings. */
export function warningsOf({
  condition,
  barred,
  withheld,
  heldSince,
  suspended,
  bundles,
  unproven,
  facts,
}: SiteView): SiteWarning[] {
  if (condition === "retired") return [];
  const warns = (warning: MachineWarning) => facts?.warnings.some(({ code }) => code === warning) === true;
  const applies: Readonly<Record<SiteWarning, boolean>> = {
    barred: barred !== null,
    withheld: withheld !== null,
    held: heldSince != null,
    suspended: suspended !== undefined,
    flagged: bundles.some(({ flags }) => flags.some((flag) => flag !== "no-return")),
    ahead: bundles.some(({ ahead }) => ahead !== null),
    unproven: unproven === true,
    node: warns("node"),
    disk: warns("disk"),
    clock: warns("clock"),
    kubeCertificate: warns("kubeCertificate"),
  };
  return SITE_WARNINGS.filter((warning) => applies[warning]);
}

/** Each site is in the list of its condition, and in the list of each of its warnings. */
export function sitesByState(sites: readonly SiteView[]): ReadonlyMap<SiteState, readonly SiteView[]> {
  const byState = new Map<SiteState, SiteView[]>();
  for (const site of sites) {
    for (const state of [shownCondition(site), ...warningsOf(site)]) {
      const list = byState.get(state);
      if (list === undefined) byState.set(state, [site]);
      else list.push(site);
    }
  }
  return byState;
}
