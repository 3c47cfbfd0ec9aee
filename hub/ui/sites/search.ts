import type { FleetView, SiteView } from "../../../shared/api/fleet.ts";
import { siteRowOf } from "../../../shared/findings/causes.ts";
import { STATE_LABELS, shownState } from "../../../shared/findings/site-state.ts";
import { LAST_SEEN_UNHEALTHY } from "../../../shared/findings/status/silence.ts";
import { versionsWithImage } from "../../../shared/image-search.ts";
import { NODE_TRAITS } from "../../../shared/texts/facts-text.ts";

const STATE_TEXTS: ReadonlySet<string> = new Set(Object.values(STATE_LABELS).map(({ text }) => text));

export function termsOf(text: string): string[] {
  return text.toLowerCase().split(/\s+/).filter(Boolean);
}

/** Returns the sites that match all words of the text. */
export function searchSites(
  { sites, images = {} }: { sites: readonly SiteView[]; images?: FleetView["images"] },
  text: string,
): readonly SiteView[] {
  return termsOf(text).reduce((found, term) => withTerm(found, term, versionsWithImage(term, images)), sites);
}

/**
 * A term matches part of a site's id, name, address, state, causes, `label=value`, `fact=value` or
 * `bundle@version`. An exact match of a state, label or version wins, so `healthy` does not find
 * `unhealthy`. `withImage` holds the digests of the versions whose images match the term.
 */
function withTerm(sites: readonly SiteView[], term: string, withImage: ReadonlySet<string>): readonly SiteView[] {
  if (/[=@]/.test(term) || STATE_TEXTS.has(term)) {
    const exact = sites.filter((site) => textOf(site).includes(`\n${term}\n`));
    if (exact.length > 0 || term === STATE_LABELS.healthy.text) return exact;
  }
  return sites.filter(
    (site) => textOf(site).includes(term) || site.bundles.some(({ digest }) => withImage.has(digest ?? "")),
  );
}

const texts = new WeakMap<SiteView, string>();

function textOf(site: SiteView): string {
  const known = texts.get(site);
  if (known !== undefined) return known;
  const lines = [
    site.id,
    site.displayName,
    site.address,
    STATE_LABELS[shownState(site)].text,
    ...(site.findings ?? []).flatMap((finding) => [finding.cause, siteRowOf(finding).label, finding.words]),
    site.findings?.some(({ facts }) => facts?.["unhealthySince"] !== undefined) ? LAST_SEEN_UNHEALTHY : undefined,
    ...(site.unproven === true ? ["without proof"] : []),
    ...Object.entries(site.labels).map(([key, value]) => `${key}=${value}`),
    ...site.bundles.map(({ bundle, version, digest }) => `${bundle}@${version ?? digest?.slice(0, 8)}`),
    ...(site.facts?.nodes ?? []).flatMap((node) => [
      `node=${node.name}`,
      ...NODE_TRAITS.map((trait) => `${trait}=${node[trait]}`),
    ]),
  ];
  const text = `\n${lines.join("\n")}\n`.toLowerCase();
  texts.set(site, text);
  return text;
}
