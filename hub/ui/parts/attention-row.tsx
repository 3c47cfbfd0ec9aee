import type { AttentionItem } from "../../common/texts/attention.ts";
import { TimeAgo } from "./clock.tsx";
import { Icon } from "./icon.tsx";
import { WithCode } from "./summary.tsx";

/** Shows what is wrong, since when, and why. The link leads to the page where a person can act. */
export function AttentionRow({ sign, title, reason, next, since, href }: Omit<AttentionItem, "key">) {
  return (
    <li class={`need tone-${sign.tone}`}>
      <Icon name={sign.icon} />
      <a href={href}>{title}</a>
      <span class="need-since">{since !== null && <TimeAgo at={since} />}</span>
      <span class="why">
        <WithCode text={next === undefined ? reason : `${reason} ${next}`} />
      </span>
    </li>
  );
}
