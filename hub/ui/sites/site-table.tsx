import type { SiteView } from "../../common/contract/fleet.ts";
import { detailOf, siteRowOf } from "../../common/findings/causes.ts";
import { STATE_LABELS, shownState } from "../../common/findings/site-state.ts";
import { formatCount, hasWantedFailed, versionName } from "../../common/texts/labels.ts";
import { siteHref } from "../../common/texts/links.ts";
import { Elapsed, hubNow } from "../parts/clock.tsx";
import { Icon } from "../parts/icon.tsx";
import { WithCode } from "../parts/summary.tsx";
import { hrefWith, queryValue } from "../state/router.ts";
import { chosenCauses } from "./filter.ts";
import { bundleAt, explanations } from "./site-rows.ts";

const PAGE_ROWS = 50;

/**
 * Shows one page of the sites. The ARIA roles are explicit, because a narrow screen shows the rows
 * as cards, which browsers may not expose as a table.
 */
export function SiteTable({ sites, bundles }: { sites: readonly SiteView[]; bundles: readonly string[] }) {
  const from = Math.max(0, Math.min(Number(queryValue("from")) || 0, sites.length - 1));
  return (
    <>
      <div class="site-table" role="region" aria-label="List of sites" tabIndex={0}>
        <table role="table">
          <caption class="hidden">{formatCount(sites.length, "site")}</caption>
          <thead role="rowgroup">
            <tr role="row">
              <Heading title="Site" sort="site" />
              <Heading title="State" sort={null} />
              <Heading title="Offline for" sort="offline" />
              {bundles.map((bundle) => (
                <Heading key={bundle} title={bundle} sort={`bundle:${bundle}`} />
              ))}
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
  const findings = explanations(site);
  // A list that is filtered by a cause explains that cause.
  const finding = findings.find(({ cause }) => chosenCauses()?.includes(cause)) ?? findings[0];
  const why = finding && detailOf(finding, hubNow());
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
      {bundles.map((bundle) => (
        <Version key={bundle} site={site} name={bundle} />
      ))}
      <td role="cell" class="site-cause" title={why}>
        {findings.length > 1 && <span class="detail">1 of {findings.length}: </span>}
        {why !== undefined && <WithCode text={why} />}
      </td>
    </tr>
  );
}

/** Shows the running version and the assigned version, as in `1.1.0 → 1.2.0`. */
function Version({ site, name }: { site: SiteView; name: string }) {
  const bundle = bundleAt(site, name);
  if (bundle === undefined) return <td role="cell" />;
  const { digest, wanted } = bundle;
  // An arrow to a version that the site has given up would look like an update in progress.
  const isOther = wanted !== null && wanted.digest !== digest && !hasWantedFailed(bundle);
  const [state] = explanations(site).flatMap((finding) => (finding.bundle === name && siteRowOf(finding).state) || []);
  const label = state && STATE_LABELS[state];
  return (
    <td role="cell" class={label ? `site-version is-marked tone-${label.tone}` : "site-version"} data-bundle={name}>
      <code>{versionName(bundle)}</code>
      {isOther && (
        <>
          <span class="hidden">, should run</span>
          <span aria-hidden="true"> → </span>
          <code>{versionName(wanted)}</code>
        </>
      )}
      {label && !isOther && <Icon name={label.icon} />}
    </td>
  );
}
