import { computed } from "@preact/signals";
import type { BundleView, SiteView } from "../../../shared/api/fleet.ts";
import { detailOf, siteRowOf } from "../../../shared/findings/causes.ts";
import { STATE_LABELS, shownState, worstFirst } from "../../../shared/findings/site-state.ts";
import { failuresOfBrokenSite, ownFindings } from "../../../shared/findings/status/entries.ts";
import { MAX_LISTED_BUNDLES, unusualBundles, usualVersions } from "../../../shared/findings/status/unusual-bundles.ts";
import { formatCount, hasWantedFailed, versionName } from "../../../shared/texts/labels.ts";
import { Elapsed, hubNow } from "../parts/clock.tsx";
import { Icon } from "../parts/icon.tsx";
import { siteHref } from "../parts/links.ts";
import { WithCode } from "../parts/summary.tsx";
import { fleetView } from "../state/hub-stream.ts";
import { hrefWith, queryValue } from "../state/router.ts";
import { chosenCauses } from "./filter.ts";
import { bundleAt, explanations } from "./site-rows.ts";

const PAGE_ROWS = 50;
const MAX_DIFFERENCES = 2;

const usual = computed(() => usualVersions(fleetView.value?.sites ?? []));

/**
 * Shows one page of the sites. The ARIA roles are explicit, because a narrow screen shows the rows
 * as cards, which browsers may not expose as a table.
 */
export function SiteTable({ sites, bundles }: { sites: readonly SiteView[]; bundles: readonly string[] }) {
  const from = Math.max(0, Math.min(Number(queryValue("from")) || 0, sites.length - 1));
  return (
    <>
      <div
        class={bundles.length > MAX_LISTED_BUNDLES ? "site-table many-bundles" : "site-table"}
        role="region"
        aria-label="List of sites"
        tabIndex={0}
      >
        <table role="table">
          <caption class="hidden">{formatCount(sites.length, "site")}</caption>
          <thead role="rowgroup">
            <tr role="row">
              <Heading title="Site" sort="site" />
              <Heading title="State" sort={null} />
              <Heading title="Offline for" sort="offline" />
              {bundles.length > MAX_LISTED_BUNDLES ? (
                <th scope="col" role="columnheader">
                  Differs from the fleet
                </th>
              ) : (
                bundles.map((bundle) => <Heading key={bundle} title={bundle} sort={`bundle:${bundle}`} />)
              )}
              <th scope="col" role="columnheader">
                Why
              </th>
            </tr>
          </thead>
          <tbody role="rowgroup">
            {sites.slice(from, from + PAGE_ROWS).map((site) => (
              <Row key={site.id} site={site} bundles={bundles} />
            ))}
          </tbody>
        </table>
      </div>
      {sites.length > PAGE_ROWS && (
        <nav class="pager" aria-label="Pages of the list">
          <span>
            {(from + 1).toLocaleString("en")} to {Math.min(sites.length, from + PAGE_ROWS).toLocaleString("en")} of{" "}
            {formatCount(sites.length, "site")}
          </span>
          {from > 0 && <a href={hrefWith({ from: from > PAGE_ROWS ? String(from - PAGE_ROWS) : null })}>Previous</a>}
          {from + PAGE_ROWS < sites.length && <a href={hrefWith({ from: String(from + PAGE_ROWS) })}>Next</a>}
        </nav>
      )}
    </>
  );
}

function Heading({ title, sort }: { title: string; sort: string | null }) {
  return (
    <th scope="col" role="columnheader" aria-sort={sort === queryValue("sort") ? "ascending" : undefined}>
      <a href={hrefWith({ sort, from: null })}>{title}</a>
    </th>
  );
}

function Row({ site, bundles }: { site: SiteView; bundles: readonly string[] }) {
  const { id, displayName, offlineSince } = site;
  const { tone, icon, text } = STATE_LABELS[shownState(site)];
  const why = whyText(site);
  return (
    <tr role="row" id={`site-${id}`}>
      <th scope="row" role="rowheader">
        <a href={siteHref(id)}>{id}</a> {displayName !== undefined && <span class="detail">{displayName}</span>}
      </th>
      <td role="cell" class={`state tone-${tone}`}>
        <Icon name={icon} /> {text}
      </td>
      <td role="cell" class="site-offline">
        {offlineSince != null && <Elapsed since={offlineSince} />}
      </td>
      {bundles.length > MAX_LISTED_BUNDLES ? (
        <Differences site={site} />
      ) : (
        bundles.map((bundle) => (
          <td key={bundle} role="cell" class="site-versions">
            <Version site={site} name={bundle} />
          </td>
        ))
      )}
      <td role="cell" class="site-cause" title={why}>
        {why !== undefined && <WithCode text={why} />}
      </td>
    </tr>
  );
}

function whyText(site: SiteView): string | undefined {
  const bundle = queryValue("bundle");
  const broken = failuresOfBrokenSite(site);
  // A list that is filtered by a cause explains that cause.
  const chosen = explanations(site).find(
    (each) => chosenCauses()?.includes(each.cause) && (bundle ?? each.bundle) === each.bundle,
  );
  if (broken.length > 0 && chosen === undefined)
    return `${broken.length} of its ${site.bundles.length} bundles are not healthy`;
  const findings = worstFirst(ownFindings(site));
  const finding = chosen ?? findings[0];
  if (finding !== undefined)
    return `${findings.length > 1 ? `1 of ${findings.length}: ` : ""}${detailOf(finding, hubNow())}`;
  const runs = unusualBundles(site, usual.value).flatMap(
    ({ wanted }) =>
      fleetView.value?.runs.find(({ id, digest }) => id === wanted?.run && digest.startsWith(wanted.digest)) ?? [],
  );
  const reasons = runs.map(({ phase, rollout }) =>
    phase === "completed" ? `follows ${rollout}` : `was updated early by ${rollout}`,
  );
  return reasons.join(", ") || undefined;
}

function Differences({ site }: { site: SiteView }) {
  const isTroubled = ({ bundle }: BundleView): number => Number(site.findings?.some((each) => each.bundle === bundle));
  const unusual = unusualBundles(site, usual.value).toSorted((a, b) => isTroubled(b) - isTroubled(a));
  const shown = unusual.slice(0, unusual.length > MAX_DIFFERENCES ? MAX_DIFFERENCES - 1 : MAX_DIFFERENCES);
  return (
    <td role="cell" class="site-versions">
      {shown.map(({ bundle }) => (
        <Version key={bundle} site={site} name={bundle} />
      ))}
      {unusual.length > shown.length && (
        <span class="detail">and {formatCount(unusual.length - shown.length, "more bundle")}</span>
      )}
    </td>
  );
}

/** Shows the running version and the assigned version, as in `1.1.0 → 1.2.0`. */
function Version({ site, name }: { site: SiteView; name: string }) {
  const bundle = bundleAt(site, name);
  if (bundle === undefined) return null;
  const { digest, wanted } = bundle;
  // An arrow to a version that the site has given up would look like an update in progress.
  const isOther = wanted !== null && wanted.digest !== digest && !hasWantedFailed(bundle);
  const [state] = explanations(site).flatMap((finding) => (finding.bundle === name && siteRowOf(finding).state) || []);
  const label = state && STATE_LABELS[state];
  return (
    <span class={label ? `site-version is-marked tone-${label.tone}` : "site-version"} data-bundle={name}>
      <code>{versionName(bundle)}</code>
      {isOther && (
        <>
          <span class="hidden">, should run</span>
          <span aria-hidden="true"> → </span>
          <code>{versionName(wanted)}</code>
        </>
      )}
      {label && !isOther && <Icon name={label.icon} />}
    </span>
  );
}
