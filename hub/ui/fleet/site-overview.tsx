import { computed } from "@preact/signals";
import { formatCount } from "../../../shared/texts/labels.ts";
import { sitesHref } from "../parts/links.ts";
import { NoSites } from "../parts/states.tsx";
import { mapSites } from "../state/hub-stream.ts";
import { queryValue, setQuery } from "../state/router.ts";
import { defaultGrouping, labelKeys } from "./grouping.ts";
import { positionOf } from "./position.ts";
import { SiteGroups } from "./site-groups.tsx";
import { SiteMap } from "./site-map.tsx";

/** No label has this name, so the parameter `by` can use it for the map. */
const MAP = "@map";

const keys = computed(() => labelKeys(mapSites.value).filter((key) => key !== "lat" && key !== "lon"));
const grouping = computed(() => defaultGrouping(mapSites.value, keys.value));
const hasMap = computed(() => mapSites.value.some((site) => positionOf(site) !== null));

/** Shows the states of all sites on a map, or grouped by a label. */
export function SiteOverview({ unproven }: { unproven: number }) {
  const sites = mapSites.value;
  if (sites.length === 0) return <NoSites />;
  const by = queryValue("by") ?? (hasMap.value ? MAP : grouping.value);
  return (
    <section aria-labelledby="sites" class="site-overview">
      <div class="section-head">
        <h2 id="sites">Sites</h2>
        <a href="/sites">List {sites.length === 1 ? "it" : `all ${formatCount(sites.length, "site")}`}</a>
        <select
          aria-label="Show the sites"
          value={by}
          onChange={({ currentTarget }) => setQuery({ by: currentTarget.value })}
        >
          {hasMap.value && <option value={MAP}>on a map</option>}
          <option value="">together</option>
          {keys.value.map((key) => (
            <option key={key} value={key}>
              by {key}
            </option>
          ))}
        </select>
      </div>
      {by === MAP ? (
        <SiteMap sites={sites} maxHeight={500} hrefOfArea={(area) => sitesHref({ area })} />
      ) : (
        <SiteGroups sites={sites} label={by} />
      )}
      {unproven > 0 && (
        <p class="unproven">
          <a href={sitesHref({ find: "without proof" })}>{formatCount(unproven, "site")} without proof of identity</a>
        </p>
      )}
    </section>
  );
}
