/** These functions say what the list of sites shows of each site, and in which order. */

import { type FindingView, SITE_STATES, type SiteState } from "../../../shared/api/finding.ts";
import type { BundleView, SiteView } from "../../../shared/api/fleet.ts";
import { SEVERITIES } from "../../../shared/findings/cause.ts";
import { detailOf } from "../../../shared/findings/causes.ts";
import { STATE_LABELS, shownSeverity, shownState, worstFirst } from "../../../shared/findings/site-state.ts";
import { formatCsv } from "../../../shared/format-csv.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { versionName } from "../../../shared/texts/labels.ts";
import { labelKeys } from "../fleet/grouping.ts";

const DAY_MS = 86_400_000;

/** A fault is more urgent than a site that is away, so these states come later in a list. */
const LATER: readonly SiteState[] = ["offline", "updating", "waiting", "healthy", "empty", "retired"];
export const LISTED_STATES: readonly SiteState[] = [...SITE_STATES.filter((state) => !LATER.includes(state)), ...LATER];

export function bundleNames(sites: readonly SiteView[]): string[] {
  const names = new Set<string>();
  for (const { bundles } of sites) for (const { bundle } of bundles) names.add(bundle);
  return [...names].toSorted();
}

export function bundleAt({ bundles }: SiteView, name: string): BundleView | undefined {
  return bundles.find(({ bundle }) => bundle === name);
}

/** Returns the findings with the worst first. A column of its own says that a site is offline. */
export function explanations({ findings }: SiteView): FindingView[] {
  return worstFirst(findings).filter(({ cause }) => cause !== "offline");
}

/** `sort` is `site`, `offline` or `bundle:NAME`. By default, the worst site comes first. */
export function sortedSites(sites: readonly SiteView[], sort: string | null): SiteView[] {
  // Each key is computed only once, because there are many more comparisons than sites.
  return sites
    .map((site) => ({ site, key: sortKey(site, sort) }))
    .toSorted((a, b) => compare(a.key, b.key) || compare(a.site.id, b.site.id))
    .map(({ site }) => site);
}

function sortKey(site: SiteView, sort: string | null): string | number {
  if (sort === "site") return site.id;
  if (sort === "offline") return site.offlineSince == null ? Number.MAX_VALUE : Date.parse(site.offlineSince);
  if (sort?.startsWith("bundle:")) {
    const bundle = bundleAt(site, sort.slice("bundle:".length));
    // Numbers are padded to the same length, so that 1.9.0 sorts before 1.10.0.
    return bundle === undefined ? "~" : versionName(bundle).replace(/\d+/g, (digits) => digits.padStart(10, "0"));
  }
  const ranks = (site.findings ?? []).map((finding) => SEVERITIES.indexOf(shownSeverity(finding)));
  const state = shownState(site);
  const severity = state === "retired" ? SEVERITIES.length : Math.min(SEVERITIES.length, ...ranks);
  return severity * LISTED_STATES.length + LISTED_STATES.indexOf(state);
}

function compare(a: string | number, b: string | number): number {
  return Number(a > b) - Number(a < b);
}

/** Returns a table for a spreadsheet, with a row for each site. `now` is the hub's time in ms. */
export function sitesCsv(sites: readonly SiteView[], now: number): string {
  const [bundles, labels] = [bundleNames(sites), labelKeys(sites)];
  const header = ["site", "name", "address", "state", "offline since", "days offline", "problems"];
  const rows = sites.map((site) => [
    site.id,
    site.displayName ?? "",
    site.address ?? "",
    STATE_LABELS[shownState(site)].text,
    site.offlineSince ?? "",
    site.offlineSince == null ? "" : String(Math.floor((now - Date.parse(site.offlineSince)) / DAY_MS)),
    explanations(site)
      .map((finding) => detailOf(finding, null))
      .join("; "),
    ...bundles.map((name) => {
      const bundle = bundleAt(site, name);
      return bundle === undefined ? "" : versionName(bundle);
    }),
    ...labels.map((key) => ownValue(site.labels, key) ?? ""),
  ]);
  const lines = formatCsv([[...header, ...bundles, ...labels.map((key) => `label ${key}`)], ...rows]);
  return `${lines.join("\r\n")}\r\n`;
}
