import type { StatusView } from "../../../shared/api/status.ts";
import { STATE_LABELS, shownState } from "../../../shared/findings/site-state.ts";
import { sitesHref } from "../parts/links.ts";

/** Shows the share of each state in a bar. `find` selects the same sites on the page of sites. */
export function StateBar({ states, find }: { states: StatusView["states"]; find?: string | undefined }) {
  const shown = states.map((each) => ({ ...each, state: shownState(each), ...STATE_LABELS[shownState(each)] }));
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
