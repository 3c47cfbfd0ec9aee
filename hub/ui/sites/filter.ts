import { SITE_STATES, type SiteState } from "../../../shared/api/finding.ts";
import type { FleetView, SiteView } from "../../../shared/api/fleet.ts";
import { SITE_ROWS } from "../../../shared/findings/causes.ts";
import { matchesFilter } from "../../../shared/findings/site-filter.ts";
import { areaOf, isInside, positionOf } from "../fleet/position.ts";
import { queryValue, setQuery } from "../state/router.ts";
import { searchSites } from "./search.ts";

/** The filter is kept in these parameters of the URL, so that a link shows the same sites. */
export const FILTER_PARAMETERS = ["find", "is", "cause", "bundle", "offline", "area"] as const;

/** The keys are the values of the parameter `offline`. */
export const OFFLINE_FOR: ReadonlyMap<string, { title: string; seconds: number }> = new Map([
  ["1h", { title: "more than an hour", seconds: 3_600 }],
  ["1d", { title: "more than a day", seconds: 86_400 }],
  ["7d", { title: "more than a week", seconds: 7 * 86_400 }],
  ["30d", { title: "more than 30 days", seconds: 30 * 86_400 }],
]);

export function chosenState(): SiteState | undefined {
  return SITE_STATES.find((state) => state === queryValue("is"));
}

export function chosenCauses(): string[] | undefined {
  return queryValue("cause")?.split(",");
}

/** Changing the filter returns to the first page of the list. */
export function setFilter(change: Readonly<Record<string, string | null>>, how: "push" | "replace" = "push"): void {
  setQuery({ from: null, ...change }, how);
}

/** Applies all of the filter but the state, so that the page can count the sites in each state. */
export function matchingSites(fleet: FleetView): readonly SiteView[] {
  const area = areaOf(queryValue("area"));
  const filter = {
    causes: chosenCauses(),
    bundle: queryValue("bundle") ?? undefined,
    offlineFor: OFFLINE_FOR.get(queryValue("offline") ?? "")?.seconds,
  };
  const now = Date.parse(fleet.now);
  return searchSites(fleet, queryValue("find") ?? "").filter(
    (site) => matchesFilter(site, filter, now) && (area === null || isInside(positionOf(site), area)),
  );
}

/** Lists the causes that sites have now. Causes with the same label share an entry. */
export function causeChoices(sites: readonly SiteView[]): { value: string; label: string }[] {
  const present = new Set<string>();
  for (const { findings = [] } of sites) for (const { cause } of findings) present.add(cause);
  return [...Map.groupBy([...present].toSorted(), causeLabel)]
    .map(([label, causes]) => ({ value: causes.join(","), label }))
    .toSorted((a, b) => a.label.localeCompare(b.label));
}

export function causeLabel(cause: string): string {
  return SITE_ROWS.get(cause)?.label ?? cause;
}
