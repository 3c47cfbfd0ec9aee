import type { WavePart } from "../../../../shared/contract/api/pages.ts";
import type { StatusView } from "../../../../shared/contract/api/status.ts";
import { STATE_LABELS, shownState } from "../../../../shared/findings/site-state.ts";
import { sitesHref } from "../../../../shared/findings/status/links.ts";

/** Each part is as wide as its share of `total`. The numbers must also stand in a text nearby. */
export function Bar({ parts, total }: { parts: readonly Pick<WavePart, "tone" | "count">[]; total: number }) {
  return (
    <span class="bar" aria-hidden="true">
      {parts.map(
        ({ tone, count }, index) =>
          count > 0 && <i key={index} class={`tone-${tone}`} style={{ width: `${(100 * count) / total}%` }} />,
      )}
    </span>
  );
}

export function StateBar({ states }: Pick<StatusView, "states">) {
  const parts = states.map((each) => ({ ...each, ...STATE_LABELS[shownState(each)] }));
  return <Bar parts={parts} total={states.reduce((sum, { count }) => sum + count, 0)} />;
}

/** `find` selects the same sites on the page of sites. */
export function StateCounts({ states, find }: Pick<StatusView, "states"> & { find?: string | undefined }) {
  return (
    <span class="state-counts">
      {states.map((each) => {
        const [is, count] = [shownState(each), each.count.toLocaleString("en")];
        const { tone, text } = STATE_LABELS[is];
        return (
          <a key={is} href={sitesHref({ is, find })} aria-label={find && `${count} ${text} ${find}`}>
            <b>{count}</b> <span class={`dot tone-${tone}`}>{text}</span>
          </a>
        );
      })}
    </span>
  );
}
