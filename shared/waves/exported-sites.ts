import type { FleetExport } from "../contract/api/fleet-export.ts";
import type { PlanSite } from "./plan.ts";

/** Returns the sites of an export as the hub sees them when it plans a run of this rollout. */
export function sitesToPlan({ sites, choice }: FleetExport, rollout: string, bundle: string): PlanSite[] {
  const slow = new Set(choice?.slow?.flatMap((each) => ((each.bundle ?? bundle) === bundle ? each.site : [])));
  const silent = new Set(choice?.longSilent);
  const waves = new Map(
    choice?.unfinished.flatMap((each) => (each.rollout === rollout ? [[each.site, each.wave]] : [])),
  );
  return sites.map(({ runs, ...site }) => ({
    ...site,
    isLongSilent: silent.has(site.id) || undefined,
    isSlow: slow.has(site.id),
    unfinishedWave: waves.get(site.id),
    site: { report: { body: { items: runs } } },
  }));
}
