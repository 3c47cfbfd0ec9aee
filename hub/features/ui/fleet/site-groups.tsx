import type { PlacedSite } from "../../../../shared/contract/api/pages.ts";
import { countStates, STATE_LABELS, shownState } from "../../../../shared/findings/site-state.ts";
import { siteHref, sitesHref } from "../../../../shared/findings/status/links.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { StateBar, StateCounts } from "../parts/bar.tsx";
import { Icon } from "../parts/icon.tsx";
import { groupSites } from "./grouping.ts";

/** With more sites than this, the cells show no names. */
const MAX_NAMED = 40;
/** With more sites than this, each group is drawn as a bar, because thousands of cells are slow. */
const MAX_CELLS = 300;
const MAX_GROUPS = 40;

/** Shows a cell for each site, or only the counts of each group if there are many sites. */
export function SiteGroups({ sites, label }: { sites: readonly PlacedSite[]; label: string }) {
  const groups: [string, readonly PlacedSite[]][] = label === "" ? [["", sites]] : groupSites(sites, label);
  const asBars = sites.length > MAX_CELLS;
  const more = groups.length - MAX_GROUPS;
  return (
    <ul class="groups">
      {groups.slice(0, MAX_GROUPS).map(([value, members]) => {
        const find = value === "" ? undefined : `${label}=${value}`;
        const states = countStates(members).map(([state, count]) => ({ state, count }));
        const title = label === "" ? "All" : value === "" ? `without ${label}` : value;
        return (
          <li key={value} class="group">
            <h3>
              {find === undefined ? title : <a href={sitesHref({ find })}>{title}</a>}{" "}
              <span class="quiet">{formatCount(members.length, "site")}</span>
            </h3>
            {asBars ? (
              <>
                <StateBar states={states} />
                <StateCounts states={states} find={find} />
              </>
            ) : (
              <Cells sites={members} showsNames={sites.length <= MAX_NAMED} />
            )}
          </li>
        );
      })}
      {more > 0 && <li class="quiet">and {formatCount(more, "more group")}</li>}
    </ul>
  );
}

function Cells({ sites, showsNames }: { sites: readonly PlacedSite[]; showsNames: boolean }) {
  return (
    <div class={showsNames ? "cells cells-named" : "cells"}>
      {sites.map((site) => {
        const { id, name } = site;
        const { tone, icon, text } = STATE_LABELS[shownState(site)];
        const title = `${name} ${text}`;
        return (
          <a key={id} class={`cell tone-${tone}`} href={siteHref(id)} title={title} aria-label={title}>
            <Icon name={icon} />
            {showsNames && name}
          </a>
        );
      })}
    </div>
  );
}
