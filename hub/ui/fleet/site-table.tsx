import type { BundleView, SiteView } from "../../common/contract/fleet.ts";
import { CONDITION, formatCount, hasWantedFailed, isStillFailed, WARNING } from "../../common/texts/labels.ts";
import { siteHref } from "../../common/texts/links.ts";
import { reasonsOf } from "../../common/texts/site-reason.ts";
import { shownCondition, warningsOf } from "../../common/texts/site-warnings.ts";
import { Icon } from "../parts/icon.tsx";
import { columnTitles } from "../parts/list-table.tsx";
import { withoutTold } from "../parts/page-words.ts";
import { SiteConnection } from "../parts/site-connection.tsx";
import { WithCode } from "../parts/summary.tsx";
import { hrefWith, queryValue } from "../state/router.ts";
import { currentFilter } from "./filter.ts";

const PAGE_ROWS = 30;
const MAX_BUNDLES = 3;
const ORDER = Object.keys(CONDITION);
/** Sites with warnings come after sites with errors. */
const WARNING_RANK = ORDER.indexOf("offline") - 0.5;

interface Column {
  title: string;
  /** This is the value of the query parameter `sort`, or null for the default order. */
  sort: string | null;
  keyOf(site: SiteView): string | number;
}

const COLUMNS: readonly Column[] = [
  { title: "Site", sort: "site", keyOf: ({ id }) => id },
  { title: "State", sort: null, keyOf: rankOf },
  { title: "Versions", sort: "version", keyOf: versionsOf },
  { title: "Connection", sort: "heard", keyOf: ({ connection, offlineSince }) => offlineSince ?? connection },
];

/**
 * Shows one row for each site, starting with the sites that need attention. The ARIA roles are
 * explicit, because a narrow screen shows the rows as cards, which browsers may not expose as a
 * table. `told` holds the causes of failures that the top of the page already quotes.
 */
export function SiteTable({ sites, told }: { sites: readonly SiteView[]; told: readonly string[] }) {
  const sort = queryValue("sort");
  const column = COLUMNS.find((candidate) => candidate.sort === sort) ?? COLUMNS[1];
  const sorted = column === undefined ? sites : sortedBy(sites, column);
  const from = Math.max(0, Math.min(Number(queryValue("from")) || 0, sites.length - 1));
  return (
    <>
      <table class="site-table" role="table" style={columnTitles([...COLUMNS.map(({ title }) => title), "Why"])}>
        <caption class="hidden">{formatCount(sites.length, "site")}</caption>
        <thead role="rowgroup">
          <tr role="row">
            {COLUMNS.map(({ title, sort: name }) => (
              <th
                key={title}
                scope="col"
                role="columnheader"
                aria-sort={name === (column?.sort ?? null) ? "ascending" : undefined}
              >
                <a href={hrefWith({ sort: name, from: null })}>{title}</a>
              </th>
            ))}
            <th scope="col" role="columnheader">
              Why
            </th>
          </tr>
        </thead>
        <tbody role="rowgroup">
          {sorted.slice(from, from + PAGE_ROWS).map((site) => (
            <Row key={site.id} site={site} told={told} />
          ))}
        </tbody>
      </table>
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

function Row({ site, told }: { site: SiteView; told: readonly string[] }) {
  const { id, bundles } = site;
  const { tone, icon, text } = CONDITION[shownCondition(site)];
  const remarks = warningsOf(site).filter(
    (warning) => warning === "held" || warning === "suspended" || warning === "behind",
  );
  const failed = bundles.find((bundle) => bundle.failed !== null && isStillFailed(bundle));
  const reasons = reasonsOf(site);
  // A list that is filtered by a warning explains that warning. Other columns say "offline".
  const topic = currentFilter().state ?? (site.condition === "offline" ? "behind" : undefined);
  const reason = reasons.find(({ warning }) => warning === topic) ?? reasons[0];
  return (
    <tr role="row" id={`site-${id}`}>
      <th scope="row" role="rowheader">
        <a href={siteHref(id)}>{id}</a>
        {site.displayName !== undefined && <span class="detail site-name">{site.displayName}</span>}
      </th>
      <td role="cell" class={`state tone-${tone}`}>
        <Icon name={icon} /> {text}
        {remarks.map((warning) => (
          <span key={warning} class={`state also tone-${WARNING[warning].tone}`}>
            <Icon name={WARNING[warning].icon} /> {WARNING[warning].text}
          </span>
        ))}
      </td>
      <td role="cell">
        {bundles.slice(0, MAX_BUNDLES).map((bundle) => (
          <Versions key={bundle.bundle} bundle={bundle} />
        ))}
        {bundles.length > MAX_BUNDLES && <span class="detail">and {bundles.length - MAX_BUNDLES} more</span>}
        {bundles.length === 0 && (
          <span class="detail">{site.reportAgeSeconds === null ? "no report yet" : "none"}</span>
        )}
      </td>
      <td role="cell">
        <SiteConnection site={site} />
      </td>
      <td role="cell" class="reason">
        {reason && <WithCode text={withoutTold(reason.text, told)} />}
        {reasons.length > 1 && <span class="detail"> and {reasons.length - 1} more</span>}
        {failed !== undefined && (
          <>
            {" "}
            <a href={`${siteHref(id)}#bundle-${failed.bundle}`} aria-label={`Logs of ${id}`}>
              Logs
            </a>
          </>
        )}
      </td>
    </tr>
  );
}

/** Shows the running version and the assigned version, as in `pos 1.1.0 → 1.2.0`. */
function Versions({ bundle: view }: { bundle: BundleView }) {
  const { bundle, version, digest, wanted } = view;
  // An arrow to a version that the site has given up would look like an update in progress.
  const isOther = wanted !== null && wanted.digest !== digest && !hasWantedFailed(view);
  return (
    <span class="versions">
      {bundle} <code>{digest === null ? "none" : (version ?? digest.slice(0, 8))}</code>
      {isOther && (
        <>
          <span class="hidden">, should run</span>
          <span aria-hidden="true"> → </span>
          <code>{wanted.version ?? wanted.digest.slice(0, 8)}</code>
        </>
      )}
    </span>
  );
}

/** Each sort key is computed only once, because there are many more comparisons than sites. */
function sortedBy(sites: readonly SiteView[], { keyOf }: Column): SiteView[] {
  return sites
    .map((site) => ({ site, key: keyOf(site) }))
    .toSorted((a, b) => compareKeys(a.key, b.key) || (a.site.id < b.site.id ? -1 : 1))
    .map(({ site }) => site);
}

function compareKeys(a: string | number, b: string | number): number {
  if (a === b) return 0;
  return a < b ? -1 : 1;
}

/** Numbers are padded to the same length, so that 1.9.0 sorts before 1.10.0. */
function versionsOf({ bundles }: SiteView): string {
  const versions = bundles.map(({ bundle, version, digest }) => `${bundle} ${version ?? digest ?? ""}`).join(" ");
  return versions.replace(/\d+/g, (digits) => digits.padStart(10, "0"));
}

function rankOf(site: SiteView): number {
  const rank = ORDER.indexOf(shownCondition(site));
  // `unproven` does not affect the order, because it can apply to a whole fleet in a private
  // network.
  return warningsOf(site).some((warning) => warning !== "unproven") ? Math.min(rank, WARNING_RANK) : rank;
}
