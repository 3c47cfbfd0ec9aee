import type { SiteTable, SiteTableRow } from "../../../shared/api/pages.ts";
import { SITES_PER_PAGE } from "../../../shared/api/pages.ts";
import { STATE_LABELS } from "../../../shared/findings/site-state.ts";
import { MAX_LISTED_BUNDLES } from "../../../shared/findings/status/unusual-bundles.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import { Elapsed } from "../parts/clock.tsx";
import { Icon } from "../parts/icon.tsx";
import { siteHref } from "../parts/links.ts";
import { ListTable, SitePager } from "../parts/list-table.tsx";
import { Prose } from "../parts/summary.tsx";

const MAX_DIFFERENCES = 2;

/** With few bundles, each has a column. Otherwise one column says what is unusual at a site. */
export function SiteRows({ table }: { table: SiteTable }) {
  const bundles = table.bundles.length > MAX_LISTED_BUNDLES ? null : table.bundles;
  const columns = [
    { title: "Site", sort: "site" },
    { title: "State", sort: null },
    { title: "Offline for", sort: "offline" },
    ...(bundles?.map((title) => ({ title, sort: `bundle:${title}` })) ?? ["Differs in"]),
    "Why",
  ];
  return (
    <>
      <ListTable class="site-table" columns={columns}>
        {table.rows.map((row) => (
          <Row key={row.id} {...row} bundles={bundles} />
        ))}
      </ListTable>
      <SitePager {...table} size={SITES_PER_PAGE} />
    </>
  );
}

function Row({ id, name, state, offlineSince, versions, why, bundles }: SiteTableRow & { bundles: string[] | null }) {
  const { tone, icon, text } = STATE_LABELS[state];
  return (
    <tr id={`site-${id}`}>
      <th scope="row">
        <a href={siteHref(id)}>{name}</a>
        {name !== id && <span class="detail">{id}</span>}
      </th>
      <td class={`state tone-${tone}`}>
        <Icon name={icon} /> {text}
      </td>
      <td class="number">{offlineSince !== null && <Elapsed since={offlineSince} />}</td>
      {bundles?.map((column) => (
        <td key={column}>{versions.map((each) => each.bundle === column && <Version key={column} {...each} />)}</td>
      )) ?? <Differences versions={versions} />}
      <td class="reason">
        {why !== "" && (
          <span class="clamp" title={why}>
            <Prose text={why} />
          </span>
        )}
      </td>
    </tr>
  );
}

function Differences({ versions }: Pick<SiteTableRow, "versions">) {
  const shown = versions
    .toSorted((a, b) => Number(b.state !== undefined) - Number(a.state !== undefined))
    .slice(0, versions.length > MAX_DIFFERENCES ? MAX_DIFFERENCES - 1 : MAX_DIFFERENCES);
  return (
    <td class="differences">
      {shown.map((each) => (
        <div key={each.bundle}>
          <span class="quiet">{each.bundle}</span> <Version {...each} />
        </div>
      ))}
      {versions.length > shown.length && (
        <span class="detail">and {formatCount(versions.length - shown.length, "more bundle")}</span>
      )}
    </td>
  );
}

/** Shows the running version and the assigned version, as in `1.1.0 → 1.2.0`. */
function Version({ runs, wanted, state }: SiteTableRow["versions"][number]) {
  return (
    <span class={state ? `version state tone-${STATE_LABELS[state].tone}` : "version"}>
      {runs}
      {wanted !== undefined && (
        <>
          <span class="hidden">, should run</span>
          <span aria-hidden="true"> → </span>
          {wanted}
        </>
      )}
    </span>
  );
}
