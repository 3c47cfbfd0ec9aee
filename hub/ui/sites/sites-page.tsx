import { computed } from "@preact/signals";
import type { FleetView, SiteView } from "../../../shared/api/fleet.ts";
import { STATE_LABELS, shownState } from "../../../shared/findings/site-state.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import { SiteMap } from "../fleet/site-map.tsx";
import { Icon } from "../parts/icon.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { NoSites } from "../parts/states.tsx";
import { fleetView } from "../state/hub-stream.ts";
import { hrefWith, queryValue } from "../state/router.ts";
import {
  causeChoices,
  causeLabel,
  chosenCauses,
  chosenState,
  FILTER_PARAMETERS,
  matchingSites,
  OFFLINE_FOR,
  setFilter,
} from "./filter.ts";
import { bundleNames, LISTED_STATES, sitesCsv, sortedSites } from "./site-rows.ts";
import { SiteTable } from "./site-table.tsx";

/** These values depend on all sites, so they are not computed again when the filter changes. */
const allSites = computed(() => fleetView.value?.sites ?? []);
const bundles = computed(() => bundleNames(allSites.value));
const causes = computed(() => causeChoices(allSites.value));

/** Lists the sites that match the filter, with one line for each site. */
export function SitesPage({ fleet }: { fleet: FleetView }) {
  const matching = matchingSites(fleet);
  const byState = Map.groupBy(matching, shownState);
  const state = chosenState();
  const shown = sortedSites(state === undefined ? matching : (byState.get(state) ?? []), queryValue("sort"));
  const isFiltered = FILTER_PARAMETERS.some((name) => queryValue(name) !== null);
  return (
    <div class="sites">
      <PageTitle title="Sites">
        <span class="quiet" role="status">
          {isFiltered && `${shown.length.toLocaleString("en")} of `}
          {formatCount(fleet.sites.length, "site")}
        </span>
        {isFiltered && <a href="/sites">Show all</a>}
        {shown.length > 0 && (
          <button type="button" class="verb export" onClick={() => download(fleet, shown)}>
            Export as CSV
          </button>
        )}
      </PageTitle>
      <Filters />
      <div class="conditions" role="group" aria-label="Filter by state">
        {LISTED_STATES.map((name) => {
          const count = byState.get(name)?.length ?? 0;
          if (count === 0 && state !== name) return null;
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
      </div>
      {queryValue("area") !== null && shown.length > 0 && (
        <SiteMap sites={shown} maxHeight={280} hrefOfArea={(area) => hrefWith({ area, from: null })} />
      )}
      {shown.length > 0 && <SiteTable sites={shown} bundles={bundles.value} />}
      {shown.length === 0 &&
        (fleet.sites.length === 0 ? <NoSites /> : <p class="empty-state">No site matches the filter.</p>)}
    </div>
  );
}

function Filters() {
  const [cause, bundle] = [queryValue("cause"), queryValue("bundle")];
  // A card links to its cause in one bundle, and a cause can end while it is chosen.
  const isOther = cause !== null && (bundle !== null || !causes.value.some(({ value }) => value === cause));
  return (
    <div class="tools">
      <label>
        Find
        <input
          type="search"
          value={queryValue("find") ?? ""}
          placeholder="Kiel region=north pos@1.4.0"
          onInput={({ currentTarget: { value } }) => setFilter({ find: value || null }, "replace")}
        />
      </label>
      <label>
        Cause
        <select
          value={isOther ? "other" : (cause ?? "")}
          onChange={({ currentTarget: { value } }) => setFilter({ cause: value || null, bundle: null })}
        >
          <option value="">any</option>
          {isOther && (
            <option value="other">
              {causeLabel(chosenCauses()?.[0] ?? "")}
              {bundle !== null && ` (${bundle})`}
            </option>
          )}
          {causes.value.map(({ value, label }) => (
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
          {Array.from(OFFLINE_FOR, ([value, { title }]) => (
            <option key={value} value={value}>
              {title}
            </option>
          ))}
        </select>
      </label>
    </div>
  );
}

/** The page already has all sites, so an export costs the hub nothing. */
function download({ fleet, now }: FleetView, sites: readonly SiteView[]): void {
  // Without the byte order mark, Excel does not read the file as UTF-8.
  const file = new Blob(["\uFEFF", sitesCsv(sites, Date.parse(now))], { type: "text/csv" });
  const link = document.createElement("a");
  link.href = URL.createObjectURL(file);
  link.download = `${fleet}-sites-${now.slice(0, 10)}.csv`;
  link.click();
  URL.revokeObjectURL(link.href);
}
