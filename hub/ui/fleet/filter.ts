import { versionsWithImage } from "../../../shared/image-search.ts";
import type { FleetView, SiteView } from "../../common/contract/fleet.ts";
import { NODE_TRAITS } from "../../common/texts/facts-text.ts";
import { CONDITION, type SiteState, WARNING } from "../../common/texts/labels.ts";
import { sitesByState } from "../../common/texts/site-warnings.ts";
import { queryValue, setQuery } from "../state/router.ts";
import { areaOf, isInside, positionOf } from "./position.ts";

/** Selects the sites that the page shows. It is kept in the URL, so a link shows the same sites. */
export interface Filter {
  /** Holds search terms, all of which must match. */
  text: string;
  state: SiteState | null;
}

export function currentFilter(): Filter {
  const state = queryValue("is") ?? "";
  return { text: queryValue("find") ?? "", state: isSiteState(state) ? state : null };
}

/** Changing the filter returns to the first page of the list. */
export function setFilter(change: Readonly<Record<string, string | null>>, how: "push" | "replace" = "push"): void {
  setQuery({ from: null, ...change }, how);
}

function isSiteState(word: string): word is SiteState {
  return Object.hasOwn(CONDITION, word) || Object.hasOwn(WARNING, word);
}

/** Returns the sites that match the search text and the area on the map, also grouped by state. */
export function matchingSites(
  { sites, images = {} }: Pick<FleetView, "sites" | "images">,
  text: string,
): { all: readonly SiteView[]; byState: ReadonlyMap<SiteState, readonly SiteView[]> } {
  const area = areaOf(queryValue("area"));
  const inArea = area === null ? sites : sites.filter((site) => isInside(positionOf(site), area));
  const terms = text.toLowerCase().split(/\s+/).filter(Boolean);
  const all = terms.reduce<readonly SiteView[]>(
    (found, term) => withTerm(found, term, versionsWithImage(term, images)),
    inArea,
  );
  return { all, byState: sitesByState(all) };
}

/**
 * A term matches part of a site's id, name, address, `label=value`, `fact=value` or
 * `bundle@version`. An exact match of a label or version wins, so `region=south` does not find
 * `region=southwest`. A term can also be `suspended` or an image. `withImage` holds the digests of
 * the versions that contain that image.
 */
function withTerm(sites: readonly SiteView[], term: string, withImage: ReadonlySet<string>): readonly SiteView[] {
  if (/[=@]/.test(term)) {
    const exact = sites.filter((site) => textOf(site).includes(`\n${term}\n`));
    if (exact.length > 0) return exact;
  }
  return sites.filter(
    (site) => textOf(site).includes(term) || site.bundles.some(({ digest }) => withImage.has(digest ?? "")),
  );
}

const texts = new WeakMap<SiteView, string>();

function textOf(site: SiteView): string {
  const known = texts.get(site);
  if (known !== undefined) return known;
  const labels = Object.entries(site.labels).map(([key, value]) => `${key}=${value}`);
  const versions = site.bundles.map(({ bundle, version, digest }) => `${bundle}@${version ?? digest?.slice(0, 8)}`);
  const facts = (site.facts?.nodes ?? []).flatMap((node) => [
    `node=${node.name}`,
    ...NODE_TRAITS.map((trait) => `${trait}=${node[trait]}`),
  ]);
  const marks = site.suspended === undefined ? [] : ["suspended"];
  const text =
    `\n${[site.id, site.displayName, site.address, ...labels, ...versions, ...facts, ...marks].join("\n")}\n`.toLowerCase();
  texts.set(site, text);
  return text;
}
