import type { AttentionItem } from "../../common/texts/attention.ts";
import { TimeAgo } from "./clock.tsx";
import { Icon } from "./icon.tsx";

/** What is wrong, since when, and why. The link leads to where something can be done. */
export function AttentionRow({ sign, title, reason, since, href }: Omit<AttentionItem, "key">) {
  return (
    <li class={`need tone-${sign.tone}`}>
      <Icon name={sign.icon} />
      <a href={href}>{title}</a>
      <span class="need-since">{since !== null && <TimeAgo at={since} />}</span>
      <span class="why">{reason}</span>
    </li>
  );
}
