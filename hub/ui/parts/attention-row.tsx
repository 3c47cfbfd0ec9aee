import type { FleetView } from "../../common/contract/fleet.ts";
import type { AttentionItem } from "../../common/texts/attention-item.ts";
import { TimeAgo } from "./clock.tsx";
import { resumeButtonName } from "./fleet-pause.tsx";
import { Icon } from "./icon.tsx";
import { withButtonNames } from "./page-words.ts";
import { WithCode } from "./summary.tsx";

export function AttentionRows({ items, fleet }: { items: readonly AttentionItem[]; fleet: FleetView }) {
  const buttons = resumeButtonName(fleet);
  return (
    <ul class="need-list">
      {items.map(({ key, reason, next, ...item }) => (
        <AttentionRow
          key={key}
          {...item}
          reason={withButtonNames(reason, buttons)}
          next={next && withButtonNames(next, buttons)}
        />
      ))}
    </ul>
  );
}

/** Shows what is wrong, since when, and why. The link leads to the page where a person can act. */
function AttentionRow({ sign, title, reason, more = [], next, since, href }: Omit<AttentionItem, "key">) {
  return (
    <li class={`need tone-${sign.tone}`}>
      <Icon name={sign.icon} />
      <a href={href}>{title}</a>
      <span class="need-since">{since !== null && <TimeAgo at={since} />}</span>
      <span class="why">
        <WithCode text={reason} />
        {[...more, ...(next === undefined ? [] : [next])].map((line) => (
          <span key={line} class="need-next">
            <WithCode text={line} />
          </span>
        ))}
      </span>
    </li>
  );
}
