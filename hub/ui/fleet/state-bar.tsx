import type { SiteView } from "../../common/contract/fleet.ts";
import { countStates, STATE_LABELS } from "../../common/findings/site-state.ts";
import { sitesHref } from "../../common/texts/links.ts";

/** Shows the share of each state in a bar. `find` selects the same sites on the page of sites. */
export function StateBar({ sites, find }: { sites: readonly SiteView[]; find?: string | undefined }) {
  const shown = countStates(sites).map(([state, count]) => ({ state, count, ...STATE_LABELS[state] }));
  return (
    <>
      <span class="state-bar" aria-hidden="true">
        {shown.map(({ state, count, tone }) => (
          <i key={state} class={`tone-${tone}`} style={{ flexGrow: count }} />
        ))}
      </span>
      <span class="state-counts">
        {shown.map(({ state, count, tone, text }) => (
          <a
            key={state}
            class={`tone-${tone}`}
            href={sitesHref({ is: state, find })}
            aria-label={find && `${count.toLocaleString("en")} ${text} ${find}`}
          >
            {count.toLocaleString("en")} {text}
          </a>
        ))}
      </span>
    </>
  );
}
