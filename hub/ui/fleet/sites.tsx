import { computed } from "@preact/signals";
import type { FleetView } from "../../common/contract/fleet.ts";
import { CONDITION, SITE_STATE, type SiteState } from "../../common/texts/labels.ts";
import { SITE_WARNINGS } from "../../common/texts/site-warnings.ts";
import { Icon } from "../parts/icon.tsx";
import { fleetView } from "../state/hub-stream.ts";
import { hrefWith, queryValue } from "../state/router.ts";
import { currentFilter, matchingSites, setFilter } from "./filter.ts";
import { defaultGrouping, labelKeys } from "./grouping.ts";
import { positionOf } from "./position.ts";
import { SiteGroups } from "./site-groups.tsx";
import { SiteMap } from "./site-map.tsx";
import { SiteTable } from "./site-table.tsx";

const SITE_STATES: readonly SiteState[] = [...(Object.keys(CONDITION) as (keyof typeof CONDITION)[]), ...SITE_WARNINGS];

/** These values depend on all sites, so they are not computed again when the filter changes. */
const allSites = computed(() => fleetView.value?.sites ?? []);
const keys = computed(() => labelKeys(allSites.value).filter((key) => key !== "lat" && key !== "lon"));
const grouping = computed(() => defaultGrouping(allSites.value, keys.value));
const hasMap = computed(() => allSites.value.some((site) => positionOf(site) !== null));

export function SearchField() {
  return (
    <input
      type="search"
      value={currentFilter().text}
      placeholder="s-0017 region=north pos@1.4.0"
      onInput={({ currentTarget: { value } }) => setFilter({ find: value === "" ? null : value }, "replace")}
    />
  );
}

/** Shows an overview by group or on a map, followed by the list of sites. */
export function Sites({ fleet, told }: { fleet: FleetView; told: readonly string[] }) {
  if (fleet.sites.length === 0) {
    return (
      <p class="empty-state">
        No site has a signed record yet. Create one with <code>skerry site sign</code>.
      </p>
    );
  }
  const { text, state } = currentFilter();
  const { all, byState } = matchingSites(fleet, text);
  const shown = state === null ? all : (byState.get(state) ?? []);
  const label = queryValue("by") ?? grouping.value;
  const isMap = hasMap.value && queryValue("view") !== "groups";
  const isFiltered = text !== "" || state !== null || queryValue("area") !== null;
  return (
    <section aria-labelledby="sites" class="sites">
      <div class="section-head">
        <h2 id="sites" tabIndex={-1}>
          Sites
        </h2>
        {isFiltered && <a href={hrefWith({ find: null, is: null, area: null, from: null })}>Show all</a>}
      </div>
      <div class="tools">
        <div class="conditions" role="group" aria-label="Filter by state">
          {SITE_STATES.map((name) => {
            const count = byState.get(name)?.length ?? 0;
            if (count === 0 && state !== name) return null;
            const { tone, icon, text: title } = SITE_STATE[name];
            return (
              <button
                key={name}
                type="button"
                class={`chip tone-${tone}`}
                aria-pressed={state === name}
                onClick={() => setFilter({ is: state === name ? null : name })}
              >
                <Icon name={icon} />
                <b>{count.toLocaleString("en")}</b> {title}
              </button>
            );
          })}
        </div>
        <label class="wide-search">
          Find
          <SearchField />
        </label>
        {hasMap.value && (
          <label>
            Show
            <select
              value={isMap ? "map" : "groups"}
              onChange={({ currentTarget }) => setFilter({ view: currentTarget.value })}
            >
              <option value="map">a map</option>
              <option value="groups">groups</option>
            </select>
          </label>
        )}
        {!isMap && (
          <label>
            Group by
            <select value={label} onChange={({ currentTarget }) => setFilter({ by: currentTarget.value })}>
              <option value="">nothing</option>
              {keys.value.map((key) => (
                <option key={key} value={key}>
                  {key}
                </option>
              ))}
            </select>
          </label>
        )}
      </div>
      {shown.length === 0 ? (
        <p class="empty-state">No site matches the filter.</p>
      ) : (
        <div class={isMap ? "with-map" : undefined}>
          {isMap ? <SiteMap sites={shown} /> : <SiteGroups sites={shown} label={label} />}
          <div>
            <SiteTable sites={shown} told={isFiltered ? [] : told} />
          </div>
        </div>
      )}
    </section>
  );
}
