import { computed } from "@preact/signals";
import { positionOf } from "../../../../shared/contract/api/position.ts";
import type { StatusView } from "../../../../shared/contract/api/status.ts";
import { sitesHref } from "../../../../shared/findings/status/links.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { StateBar, StateCounts } from "../parts/bar.tsx";
import { Section } from "../parts/section.tsx";
import { NoSites } from "../parts/states.tsx";
import { pageView } from "../state/hub-stream.ts";
import { queryValue, setQuery } from "../state/router.ts";
import { defaultGrouping, labelKeys } from "./grouping.ts";
import { SiteGroups } from "./site-groups.tsx";
import { SiteMap } from "./site-map.tsx";

/** No label has this name, so the parameter `by` can use it for the map. */
const MAP = "@map";

const placed = computed(() => pageView.value?.map);
export const mapSites = computed(() => Object.values(placed.value ?? {}).toSorted((a, b) => (a.id < b.id ? -1 : 1)));
const keys = computed(() => labelKeys(mapSites.value).filter((key) => key !== "lat" && key !== "lon"));
const grouping = computed(() => defaultGrouping(mapSites.value, keys.value));
const hasMap = computed(() => mapSites.value.some((site) => positionOf(site) !== null));

/** Shows the states of all sites on a map, or grouped by a label. */
export function SiteOverview({ status: { states, unproven } }: { status: StatusView }) {
  const sites = mapSites.value;
  if (sites.length === 0) return <NoSites />;
  const by = queryValue("by") ?? (hasMap.value ? MAP : grouping.value);
  return (
    <Section
      id="sites"
      title="Sites"
      tools={<a href="/sites">List {sites.length === 1 ? "it" : `all ${formatCount(sites.length, "site")}`}</a>}
    >
      <div class="panel site-overview">
        <div class="site-totals">
          <StateCounts states={states} />
          <StateBar states={states} />
        </div>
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
        {by === MAP ? (
          <SiteMap sites={sites} maxHeight={400} hrefOfArea={(area) => sitesHref({ area })} />
        ) : (
          <SiteGroups sites={sites} label={by} />
        )}
      </div>
      {unproven > 0 && (
        <p class="unproven">
          <a href={sitesHref({ find: "without proof" })}>{formatCount(unproven, "site")} without proof of identity</a>
        </p>
      )}
    </Section>
  );
}
