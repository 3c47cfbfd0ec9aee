import type { ComponentChildren } from "preact";
import type { SiteTable, SiteTableRow } from "../../../../shared/contract/api/pages.ts";
import { SITES_PER_PAGE } from "../../../../shared/contract/api/pages.ts";
import { STATE_LABELS } from "../../../../shared/findings/site-state.ts";
import { siteHref } from "../../../../shared/findings/status/links.ts";
import { MAX_LISTED_BUNDLES } from "../../../../shared/findings/status/unusual-bundles.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { Elapsed } from "../parts/clock.tsx";
import { Icon } from "../parts/icon.tsx";
import type { Column } from "../parts/list-table.tsx";
import { ListTable, SitePager } from "../parts/list-table.tsx";
import { useStillRows } from "../parts/still-list.tsx";
import { Prose } from "../parts/summary.tsx";
import { pageQuery } from "../state/hub-stream.ts";
import { mayUse } from "../state/person.ts";
import { queryValue, setQuery } from "../state/router.ts";
import { SiteSelection, selectedSites, toggleSite } from "./site-selection.tsx";

const MAX_DIFFERENCES = 2;

/** With few bundles, each has a column. Otherwise the last column names the unusual versions. */
export function SiteRows({ table }: { table: SiteTable }) {
  const bundles = table.bundles.length > MAX_LISTED_BUNDLES ? null : table.bundles;
  const [rows, update] = useStillRows(pageQuery.value, table.rows, ({ id }) => id);
  const columns: Column[] = [
    [{ title: "Site", sort: "site" }],
    [
      { title: "State", sort: null },
      { title: "Time offline", sort: "offline" },
    ],
    ...(bundles?.map((title) => [{ title, sort: `bundle:${title}` }]) ?? []),
    "Why",
  ];
  return (
    <>
      <label class="sort-choice">
        Sort by
        <select
          value={queryValue("sort") ?? ""}
          onChange={({ currentTarget }) => setQuery({ sort: currentTarget.value || null, from: null })}
        >
          {columns
            .flatMap((column) => (typeof column === "string" ? [] : column))
            .map(({ title, sort }) => (
              <option key={title} value={sort ?? ""}>
                {title}
              </option>
            ))}
        </select>
      </label>
      <ListTable class="site-table" columns={columns}>
        {rows.map((row) => (
          <Row key={row.id} {...row} bundles={bundles}>
            {mayUse("hold") && (
              <input
                type="checkbox"
                aria-label={`Select ${row.name}`}
                checked={selectedSites.value.includes(row.id)}
                onChange={() => toggleSite(row.id)}
              />
            )}
          </Row>
        ))}
      </ListTable>
      {update}
      <SiteSelection listed={rows.map(({ id }) => id)} />
      <SitePager {...table} size={SITES_PER_PAGE} />
    </>
  );
}

type RowProps = SiteTableRow & { bundles: string[] | null; children: ComponentChildren };

function Row({ id, name, state, offlineSince, versions, why, isKnown, bundles, children }: RowProps) {
  const { tone, icon, text } = STATE_LABELS[state];
  return (
    <tr id={`site-${id}`}>
      <th scope="row">
        {children}
        <a href={siteHref(id)}>{name}</a>
        {name !== id && <span class="detail">{id}</span>}
      </th>
      <td class={`state tone-${tone}`}>
        <Icon name={icon} /> {text}
        {offlineSince !== null && (
          <>
            {" "}
            for <Elapsed since={offlineSince} />
          </>
        )}
      </td>
      {bundles?.map((column) => (
        <td key={column}>{versions.map((each) => each.bundle === column && <Version key={column} {...each} />)}</td>
      ))}
      <td class="reason">
        {isKnown && (
          <>
            <span class="badge tone-none">known</span>{" "}
          </>
        )}
        {why !== "" && <Prose text={why} />}
        {bundles === null && versions.length > 0 && <Differences versions={versions} />}
      </td>
    </tr>
  );
}

function Differences({ versions }: Pick<SiteTableRow, "versions">) {
  const shown = versions
    .toSorted((a, b) => Number(b.state !== undefined) - Number(a.state !== undefined))
    .slice(0, versions.length > MAX_DIFFERENCES ? MAX_DIFFERENCES - 1 : MAX_DIFFERENCES);
  return (
    <div class="differences">
      {shown.map((each) => (
        <div key={each.bundle}>
          <span class="quiet">{each.bundle}</span> <Version {...each} />
        </div>
      ))}
      {versions.length > shown.length && (
        <span class="detail">and {formatCount(versions.length - shown.length, "more bundle")}</span>
      )}
    </div>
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
