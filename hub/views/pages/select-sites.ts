import type { SiteState } from "../../../shared/contract/api/finding.ts";
import { SITE_STATES } from "../../../shared/contract/api/finding.ts";
import type { SiteTable } from "../../../shared/contract/api/pages.ts";
import { areaOf, isInside, positionOf } from "../../../shared/contract/api/position.ts";
import { duration, durationMs } from "../../../shared/contract/documents/schema-types.ts";
import { SEVERITIES } from "../../../shared/findings/cause.ts";
import { matchesFilter } from "../../../shared/findings/site-filter.ts";
import { shownSeverity } from "../../../shared/findings/site-state.ts";
import { versionName } from "../../../shared/texts/labels.ts";
import { offlineSince } from "../../fleet/trouble-record.ts";
import { versionOf } from "../bundles/known-versions.ts";
import type { FleetMoment, FoundSite } from "./fleet-moment.ts";
import { searchSites } from "./site-search.ts";

/** These are the parameters of the page `/sites`. `is` is a state, or a group such as `failed`. */
export type SiteSelection = Partial<
  Record<"find" | "is" | "cause" | "bundle" | "offline" | "area" | "sort" | "from", string>
>;

/** A fault is more urgent than a site that is away, so these states come later in a list. */
const LATER: readonly SiteState[] = ["offline", "updating", "waiting", "healthy", "empty", "retired"];
const LISTED_STATES: readonly SiteState[] = [...SITE_STATES.filter((state) => !LATER.includes(state)), ...LATER];

export function selectSites(
  moment: FleetMoment,
  query: SiteSelection,
): Pick<SiteTable, "states"> & { sites: FoundSite[] } {
  const area = areaOf(query.area ?? null);
  const offline = duration.safeParse(query.offline).data;
  const filter = {
    causes: query.cause?.split(","),
    bundle: query.bundle,
    offlineFor: offline === undefined ? undefined : durationMs(offline) / 1000,
  };
  const matching = searchSites(moment, query.find ?? "").filter(
    (site) => matchesFilter(site, filter, moment.snapshot.now) && (area === null || isInside(positionOf(site), area)),
  );
  const inState = (state: string): readonly FoundSite[] =>
    matching.filter((site) => matchesFilter(site, { states: [state] }, moment.snapshot.now));
  const chosen = query.is || undefined;
  const counts = LISTED_STATES.map((state) => ({ state, count: inState(state).length }));
  return {
    states: counts.filter(({ state, count }) => count > 0 || state === chosen),
    // Each key is computed only once, because there are many more comparisons than sites.
    sites: (chosen === undefined ? matching : inState(chosen))
      .map((site) => ({ site, key: sortKey(site, query.sort, moment), name: padNumbers(site.name.toLowerCase()) }))
      .toSorted((a, b) => compare(a.key, b.key) || compare(a.name, b.name) || compare(a.site.id, b.site.id))
      .map(({ site }) => site),
  };
}

/** A list can shrink while a person reads its last page, which then becomes the new last page. */
export function pageOf<Row>(all: readonly Row[], wanted: string | undefined, size: number) {
  const last = size * Math.floor((all.length - 1) / size);
  const from = Math.max(0, Math.min(Math.floor(Number(wanted)) || 0, last));
  return { total: all.length, from, rows: all.slice(from, from + size) };
}

function runningVersion({ bundles }: FoundSite, name: string, { context }: FleetMoment): string | undefined {
  const item = bundles.find(({ bundle }) => bundle === name);
  return item && versionName(versionOf(item.digest, context));
}

/** `sort` is `site`, `offline` or `bundle:NAME`. By default, the worst site comes first. */
function sortKey(site: FoundSite, sort: string | undefined, moment: FleetMoment): string | number {
  if (sort === "site") return 0;
  if (sort === "offline") return site.connection === "offline" ? offlineSince(site.member.site) : Number.MAX_VALUE;
  if (sort?.startsWith("bundle:")) return padNumbers(runningVersion(site, sort.slice("bundle:".length), moment) ?? "~");
  const ranks = site.findings.map((finding) => SEVERITIES.indexOf(shownSeverity(finding)));
  const severity = site.state === "retired" ? SEVERITIES.length : Math.min(SEVERITIES.length, ...ranks);
  return severity * LISTED_STATES.length + LISTED_STATES.indexOf(site.state);
}

/** With numbers of the same length, 1.9.0 sorts before 1.10.0, and Kiel 2 before Kiel 10. */
function padNumbers(text: string): string {
  return text.replace(/\d+/g, (digits) => digits.padStart(10, "0"));
}

function compare(a: string | number, b: string | number): number {
  return Number(a > b) - Number(a < b);
}
