/** The API, `skerry site ls` and the page select sites with this filter. */
import { type FindingView, SITE_STATES } from "../contract/api/finding.ts";
import { type SiteView } from "../contract/api/fleet.ts";
import { type Cause, SITE_ROWS } from "./causes.ts";
import { groupOfSite, STATE_GROUPS } from "./state-groups.ts";

/** The groups `failed` and `moving` are not shown as states, but they still select sites. */
export const STATE_WORDS: readonly string[] = [...new Set([...SITE_STATES, ...STATE_GROUPS])];

/** `behind` stands for all causes that begin with it. */
export const CAUSE_WORDS: readonly string[] = [...SITE_ROWS.keys(), "behind"];

/** `--state crashing` and the metric `sites_crashing` take every site with one of these causes. */
export const CRASH_CAUSES: readonly Cause[] = ["crashing", "crashed", "hidden-failures"];

/** A field that is left out matches every site, and a list matches if any of its words does. */
export interface SiteFilter {
  states?: readonly string[] | undefined;
  causes?: readonly string[] | undefined;
  /** Selects the sites that have been offline for more than this many seconds. */
  offlineFor?: number | undefined;
  /** Only findings about this bundle, or about no bundle, count for `causes` and for `crashing`. */
  bundle?: string | undefined;
}

type Site = Pick<SiteView, "state" | "findings">;

/** `now` is the time on the hub's clock, in ms. */
export function matchesFilter(site: Site, { states, causes, offlineFor, bundle }: SiteFilter, now: number): boolean {
  const has = (test: (finding: FindingView) => boolean): boolean =>
    site.findings.some((finding) => test(finding) && (finding.bundle ?? bundle) === (bundle ?? finding.bundle));
  // The word `crashing` selects all sites with a crash in the last day.
  const isIn = (word: string): boolean =>
    word === "crashing"
      ? has(({ cause }) => CRASH_CAUSES.includes(cause as Cause))
      : site.state === word || groupOfSite(site) === word;
  const hasCause = (word: string): boolean =>
    has(({ cause }) => cause === word || (word === "behind" && cause.startsWith("behind-")));
  return (
    (states?.some(isIn) ?? true) &&
    (causes?.some(hasCause) ?? true) &&
    (offlineFor === undefined ||
      has(({ cause, since = "" }) => cause === "offline" && now - Date.parse(since) > offlineFor * 1000))
  );
}

/** People type a site's display name without regard to case. */
export function hasName({ displayName }: Pick<SiteView, "displayName">, name: string): boolean {
  return displayName?.normalize().toLowerCase() === name.normalize().toLowerCase();
}
