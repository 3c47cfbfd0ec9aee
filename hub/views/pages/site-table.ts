import type { BundleView, SiteView } from "../../../shared/contract/api/fleet.ts";
import type { SiteTable, SiteTableRow } from "../../../shared/contract/api/pages.ts";
import { SITES_PER_PAGE } from "../../../shared/contract/api/pages.ts";
import { needsPerson } from "../../../shared/findings/cause.ts";
import { detailOf, siteRowOf } from "../../../shared/findings/causes.ts";
import { STATE_LABELS, shownSeverity } from "../../../shared/findings/site-state.ts";
import { MAX_LISTED_BUNDLES, unusualBundles } from "../../../shared/findings/status/unusual-bundles.ts";
import { formatCsv } from "../../../shared/format-csv.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { hasWantedFailed, versionName } from "../../../shared/texts/labels.ts";
import { hasRemoved } from "../bundles/version-traits.ts";
import { siteView } from "../sites/site-view.ts";
import type { FleetMoment, FoundSite } from "./fleet-moment.ts";
import type { SiteSelection } from "./select-sites.ts";
import { pageOf, selectSites } from "./select-sites.ts";
import { explanations, whyText } from "./site-why.ts";

const DAY_MS = 86_400_000;

/** All sites are filtered and counted, but views are built only for the sites on the page. */
export function siteTable(moment: FleetMoment, query: SiteSelection): SiteTable {
  const { sites, states } = selectSites(moment, query);
  const { rows, ...page } = pageOf(sites, query.from, SITES_PER_PAGE);
  const bundles = bundleNames(moment.sites, moment);
  return {
    ...page,
    of: moment.sites.length,
    states,
    causes: [...new Set(moment.sites.flatMap(({ findings }) => findings.map(({ cause }) => cause)))].toSorted(),
    bundles,
    rows: rows.map((site) => {
      const { id, name, state, member } = site;
      const view = siteView(member, moment.context);
      const unusual = unusualBundles(view, moment.usualVersions);
      return {
        id,
        name,
        state,
        offlineSince: view.offlineSince ?? null,
        versions: (bundles.length > MAX_LISTED_BUNDLES ? unusual : view.bundles).map((each) => versionCell(each, view)),
        why: whyText(site, moment, query),
        isKnown: isAllKnown(view),
      };
    }),
  };
}

/** Returns a table for a spreadsheet, with a row for each site that matches the filter. */
export function sitesCsv(moment: FleetMoment, query: SiteSelection): string {
  const { sites } = selectSites(moment, query);
  const bundles = bundleNames(sites, moment);
  const labels = [...new Set(sites.flatMap((site) => Object.keys(site.labels)))].toSorted();
  const header = ["site", "name", "address", "state", "offline since", "days offline", "problems"];
  const rows = sites.map(({ member, state }) => {
    const site = siteView(member, moment.context);
    const since = site.offlineSince ?? "";
    return [
      site.id,
      site.displayName ?? "",
      site.address ?? "",
      STATE_LABELS[state].text,
      since,
      since && String(Math.floor((moment.snapshot.now - Date.parse(since)) / DAY_MS)),
      explanations(site.findings)
        .map((finding) => detailOf(finding, null))
        .join("; "),
      ...bundles.map((name) =>
        site.bundles
          .filter(({ bundle }) => bundle === name)
          .map(versionName)
          .join(),
      ),
      ...labels.map((key) => ownValue(site.labels, key) ?? ""),
    ];
  });
  const lines = formatCsv([[...header, ...bundles, ...labels.map((key) => `label ${key}`)], ...rows]);
  // Without the byte order mark, Excel does not read the file as UTF-8.
  return `\uFEFF${lines.join("\r\n")}\r\n`;
}

function bundleNames(sites: readonly FoundSite[], { context }: FleetMoment): string[] {
  const names = new Set<string>();
  for (const { bundles, member } of sites) {
    for (const { bundle } of bundles) names.add(bundle);
    for (const bundle of Object.keys(member.assigned))
      if (!names.has(bundle) && !hasRemoved(member, bundle, context.removals)) names.add(bundle);
  }
  return [...names].toSorted();
}

function versionCell(view: BundleView, { findings }: SiteView): SiteTableRow["versions"][number] {
  const { bundle, digest, wanted } = view;
  // An arrow to a version that the site has given up would look like an update in progress.
  const isOther = wanted !== null && wanted.digest !== digest && !hasWantedFailed(view);
  const [state] = explanations(findings).flatMap((each) => (each.bundle === bundle && siteRowOf(each).state) || []);
  return { bundle, runs: versionName(view), wanted: isOther ? versionName(wanted) : undefined, state };
}

function isAllKnown({ findings }: SiteView): boolean {
  const unmarked = findings.filter((each) => !each.known && needsPerson({ severity: shownSeverity(each) }));
  return unmarked.length === 0 && findings.some(({ known }) => known);
}
