import { type PageUpdate, type PageUpdates, patchBetween } from "../../../shared/contract/api/page-patch.ts";
import type { PageView } from "../../../shared/contract/api/pages.ts";
import { failuresOfBrokenSite } from "../../../shared/findings/status/entries.ts";
import { crashViews } from "../failures/crash-views.ts";
import { mapSite } from "../fleet/status-view.ts";
import { siteView } from "../sites/site-view.ts";
import { applications } from "./applications.ts";
import type { FleetMoment } from "./fleet-moment.ts";
import { rolloutPage } from "./run-page.ts";
import type { SiteSelection } from "./select-sites.ts";
import { selectSites } from "./select-sites.ts";
import { siteTable } from "./site-table.ts";

/** `part` says what the page needs besides the status, and `name` says of what. */
export type PageQuery = SiteSelection & Partial<Record<"part" | "name" | "run", string>>;

export function pageView(moment: FleetMoment, query: PageQuery): PageView {
  const view = { now: moment.now, status: moment.overview.status, ...partOf(moment, query) };
  return { ...view, names: moment.namesIn(JSON.stringify(view)), ...mapOf(moment, query) };
}

/** The returned function gives the next event for all pages that one browser shows. */
export function pageEvents(
  queries: readonly PageQuery[],
  onError: (error: unknown) => void,
): (moment: FleetMoment) => { event: string; data: PageUpdates } {
  const sent = new Map<PageQuery, PageView>();
  const updateOf = (moment: FleetMoment, query: PageQuery): PageUpdate | null => {
    const before = sent.get(query);
    try {
      const view = pageView(moment, query);
      const { now } = view;
      sent.set(query, view);
      if (before === undefined) return { view };
      return { patch: patchBetween({ ...before, now, status: { ...before.status, now } }, view) };
    } catch (error) {
      // One page that fails must not end the stream of the other tabs.
      onError(error);
      return null;
    }
  };
  return (moment) => ({
    event: "pages",
    data: { now: moment.now, updates: queries.map((query) => updateOf(moment, query)) },
  });
}

function partOf(moment: FleetMoment, query: PageQuery): Partial<PageView> {
  const { part, name = "" } = query;
  switch (part) {
    case "sites":
      return { sites: siteTable(moment, query) };
    case "applications":
      return { applications: applications(moment) };
    case "rollout":
      return { rollout: rolloutPage(moment, query) };
    case "bundle": {
      const crashes = crashViews(moment.snapshot).filter(({ bundle }) => bundle === name);
      const isAtBrokenSite = moment.sites.flatMap(failuresOfBrokenSite).some(({ bundle }) => bundle === name);
      return { bundle: { crashes, isAtBrokenSite } };
    }
    case "site": {
      const member = moment.members.get(name);
      // The age of the report would make a change of every second.
      return { site: member === undefined ? null : { ...siteView(member, moment.context), reportAgeSeconds: null } };
    }
    default:
      return {};
  }
}

function mapOf(moment: FleetMoment, query: PageQuery): Pick<PageView, "map"> {
  if (query.part !== "map" && query.area === undefined) return {};
  const sites = query.part === "map" ? moment.overview.sites : selectSites(moment, query).sites.map(mapSite);
  return { map: Object.fromEntries(sites.map((site) => [site.id, { ...site, name: moment.nameOf(site.id) }])) };
}
