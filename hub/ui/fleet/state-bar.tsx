import type { SiteView } from "../../common/contract/fleet.ts";
import { CONDITION } from "../../common/texts/labels.ts";
import { shownCondition } from "../../common/texts/site-warnings.ts";
import { hrefWith } from "../state/router.ts";

const CONDITIONS = Object.keys(CONDITION) as (keyof typeof CONDITION)[];

/** Shows the share of each condition in a bar, with a link to the sites in each condition. */
export function StateBar({ sites, find }: { sites: readonly SiteView[]; find: string }) {
  const byCondition = Map.groupBy(sites, shownCondition);
  const shown = CONDITIONS.flatMap((condition) => {
    const count = byCondition.get(condition)?.length;
    return count === undefined ? [] : [{ condition, count, ...CONDITION[condition] }];
  });
  return (
    <>
      <span class="state-bar" aria-hidden="true">
        {shown.map(({ condition, count, tone }) => (
          <i key={condition} class={`tone-${tone}`} style={{ flexGrow: count }} />
        ))}
      </span>
      <span class="state-counts">
        {shown.map(({ condition, count, tone, text }) => (
          <a
            key={condition}
            class={`tone-${tone}`}
            href={hrefWith({ is: condition, from: null, ...(find !== "" && { find }) })}
            aria-label={`${count.toLocaleString("en")} ${text} ${find}`.trim()}
          >
            {count.toLocaleString("en")} {text}
          </a>
        ))}
      </span>
    </>
  );
}
