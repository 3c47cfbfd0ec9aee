import type { SiteTable } from "../../../../shared/contract/api/pages.ts";
import { SITE_ROWS } from "../../../../shared/findings/causes.ts";
import { STATE_LABELS } from "../../../../shared/findings/site-state.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { SiteMap } from "../fleet/site-map.tsx";
import { mapSites } from "../fleet/site-overview.tsx";
import { FilterField } from "../parts/filters.tsx";
import { Icon } from "../parts/icon.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { NoSites } from "../parts/states.tsx";
import { SITE_FILTERS, selection } from "../state/hub-stream.ts";
import { joiningMachines } from "../state/joining.ts";
import { hrefWith, queryValue, setQuery } from "../state/router.ts";
import { SiteSelection } from "./site-selection.tsx";
import { SiteRows } from "./site-table.tsx";

/** The keys are the values of the parameter `offline`. */
const OFFLINE_FOR = {
  "1h": "more than an hour",
  "1d": "more than a day",
  "7d": "more than a week",
  "30d": "more than 30 days",
};

/** Lists the sites that match the filter. The filter is in the URL, and the hub applies it. */
export function SitesPage({ table }: { table: SiteTable }) {
  const state = queryValue("is");
  const waiting = joiningMachines.value.length;
  const isFiltered = SITE_FILTERS.some((name) => queryValue(name) !== null);
  const csv = (
    <a class="verb small" href={`/api/ui/sites.csv?${selection.value}`} download>
      Export as CSV
    </a>
  );
  return (
    <div class="sites">
      <PageTitle title="Sites" actions={table.total > 0 && csv}>
        <span class="quiet" role="status">
          {isFiltered && `${table.total.toLocaleString("en")} of `}
          {formatCount(table.of, "site")}
        </span>
        {isFiltered && <a href="/sites">Show all</a>}
      </PageTitle>
      {waiting > 0 && (
        <p>
          <a href="/#waiting">
            {formatCount(waiting, "machine")} {waiting === 1 ? "waits" : "wait"} to join
          </a>
        </p>
      )}
      <Filters present={table.causes} />
      <div class="conditions" role="group" aria-label="Filter by state">
        {table.states.map(({ state: name, count }) => {
          const { tone, icon, text } = STATE_LABELS[name];
          return (
            <button
              key={name}
              type="button"
              class={`chip tone-${tone}`}
              aria-pressed={state === name}
              onClick={() => setFilter({ is: state === name ? null : name })}
            >
              <Icon name={icon} />
              <b>{count.toLocaleString("en")}</b> {text}
            </button>
          );
        })}
        {state !== null && !Object.hasOwn(STATE_LABELS, state) && (
          <button type="button" class="chip tone-none" aria-pressed onClick={() => setFilter({ is: null })}>
            <b>{table.total.toLocaleString("en")}</b> {state}
          </button>
        )}
      </div>
      {mapSites.value.length > 0 && (
        <SiteMap sites={mapSites.value} maxHeight={280} hrefOfArea={(area) => hrefWith({ area, from: null })} />
      )}
      {table.total > 0 && <SiteRows table={table} />}
      {table.total === 0 && (table.of === 0 ? <NoSites /> : <p class="empty-state">No site matches the filter.</p>)}
      {table.total === 0 && <SiteSelection listed={[]} />}
    </div>
  );
}

/** A new filter shows the first page of the list. */
function setFilter(change: Readonly<Record<string, string | null>>): void {
  setQuery({ from: null, ...change });
}

function causeLabel(cause: string): string {
  return SITE_ROWS.get(cause)?.label ?? cause;
}

function Filters({ present }: { present: readonly string[] }) {
  // Causes with the same label share an entry.
  const causes = [...Map.groupBy(present, causeLabel)]
    .map(([label, same]) => ({ label, value: same.join(",") }))
    .toSorted((a, b) => a.label.localeCompare(b.label));
  const [cause, bundle] = [queryValue("cause"), queryValue("bundle")];
  // A card links to its cause in one bundle, and a cause can end while it is chosen.
  const isOther = cause !== null && (bundle !== null || !causes.some(({ value }) => value === cause));
  return (
    <div class="tools">
      <FilterField label="Find" name="find" placeholder="Kiel region=north pos@1.4.0" />
      <label>
        Cause
        <select
          value={isOther ? "other" : (cause ?? "")}
          onChange={({ currentTarget: { value } }) => setFilter({ cause: value || null, bundle: null })}
        >
          <option value="">any</option>
          {isOther && (
            <option value="other">
              {causeLabel(cause.split(",")[0] ?? "")}
              {bundle !== null && ` (${bundle})`}
            </option>
          )}
          {causes.map(({ value, label }) => (
            <option key={value} value={value}>
              {label}
            </option>
          ))}
        </select>
      </label>
      <label>
        Offline for
        <select
          value={queryValue("offline") ?? ""}
          onChange={({ currentTarget: { value } }) => setFilter({ offline: value || null })}
        >
          <option value="">no filter</option>
          {Object.entries(OFFLINE_FOR).map(([value, title]) => (
            <option key={value} value={value}>
              {title}
            </option>
          ))}
        </select>
      </label>
    </div>
  );
}
