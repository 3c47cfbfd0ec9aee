import type { SitesBehind } from "../../../../shared/contract/api/pages.ts";
import { sitesHref } from "../../../../shared/findings/status/links.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { SiteChips } from "./site-link.tsx";
import { Prose } from "./summary.tsx";

/** Shows a row for each group of sites that are behind for the same reason. */
export function BehindList({ groups, count, hasAdvice = false }: SitesBehind & { hasAdvice?: boolean }) {
  const more = groups.reduce((rest, group) => rest - group.count, count);
  return (
    <ul class="behind panel rows">
      {groups.map(({ rollout, bundle, sites, message, next, ...group }) => (
        <li key={`${rollout} ${message}`}>
          <SiteChips first={sites} count={group.count} href={sitesHref({ cause: "behind", bundle })} />
          <p>
            <Prose text={hasAdvice && next !== null ? `${message}. ${next}` : message} />
          </p>
        </li>
      ))}
      {more > 0 && <li class="quiet">and {formatCount(more, "more site")}</li>}
    </ul>
  );
}
