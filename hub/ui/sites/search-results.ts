import type { FleetView, SiteView } from "../../../shared/api/fleet.ts";
import { STATE_LABELS, shownState } from "../../../shared/findings/site-state.ts";
import { formatCount, type Label, phaseLabel, runVersion } from "../../../shared/texts/labels.ts";
import { bundleHref, rolloutHref, siteHref, sitesHref } from "../parts/links.ts";
import { searchSites, termsOf } from "./search.ts";

export interface SearchResult {
  kind: "Rollout" | "Bundle" | "Site" | "Sites";
  name: string;
  /** This is the version of a rollout, or the display name of a site. */
  detail?: string | undefined;
  state?: Label | undefined;
  href: string;
}

const MAX_OF_A_KIND = 5;

/** A result whose name is exactly the text comes first, so that Enter opens it. */
export function searchResults(fleet: FleetView, bundles: readonly string[], text: string): SearchResult[] {
  const terms = termsOf(text);
  if (terms.length === 0) return [];
  const isNamed = ({ name, detail = "" }: Pick<SearchResult, "name" | "detail">): boolean =>
    terms.every((term) => `${name} ${detail}`.toLowerCase().includes(term));
  const isExact = ({ name, detail }: SearchResult): boolean => [name, detail?.toLowerCase()].includes(terms.join(" "));
  const exactFirst = (results: SearchResult[]): SearchResult[] =>
    results.toSorted((a, b) => Number(isExact(b)) - Number(isExact(a)));
  const best = (results: SearchResult[]): SearchResult[] => exactFirst(results).slice(0, MAX_OF_A_KIND);
  const sites = searchSites(fleet, text);
  const isFew = sites.length <= MAX_OF_A_KIND;
  const listed = isFew ? sites : sites.filter(({ id, displayName }) => isNamed({ name: id, detail: displayName }));
  const all: SearchResult = {
    kind: "Sites",
    name: `List the ${formatCount(sites.length, "site")} that match`,
    href: sitesHref({ find: text.trim() }),
  };
  return exactFirst([
    ...best(rolloutResults(fleet).filter(isNamed)),
    ...best(bundles.map((name): SearchResult => ({ kind: "Bundle", name, href: bundleHref(name) })).filter(isNamed)),
    ...(sites.length > 1 ? [all] : []),
    ...best(listed.map(siteResult)),
  ]);
}

function rolloutResults({ rollouts, runs }: FleetView): SearchResult[] {
  return rollouts
    .filter(({ removed }) => removed !== true)
    .map(({ name, version }) => {
      const run = runs.findLast(({ rollout }) => rollout === name);
      return {
        kind: "Rollout",
        name,
        detail: run?.removes ? runVersion(run) : (version ?? undefined),
        state: run && phaseLabel(run),
        href: rolloutHref(name),
      };
    });
}

function siteResult(site: SiteView): SearchResult {
  const { id, displayName } = site;
  return { kind: "Site", name: id, detail: displayName, state: STATE_LABELS[shownState(site)], href: siteHref(id) };
}
