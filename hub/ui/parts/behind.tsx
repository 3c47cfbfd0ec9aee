import type { BehindGroup } from "../../../shared/texts/behind-groups.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import { siteHref } from "./links.ts";
import { WithCode } from "./summary.tsx";

const MAX_GROUPS = 10;
const MAX_NAMES = 10;

/** Shows a line for each group of sites that are behind for the same reason. */
export function BehindList({ groups }: { groups: readonly BehindGroup[] }) {
  const more = groups.slice(MAX_GROUPS).flatMap(({ sites }) => sites).length;
  return (
    <ul class="behind">
      {groups.slice(0, MAX_GROUPS).map(({ rollout, sites, message }) => (
        <li key={`${rollout} ${message}`}>
          {sites.slice(0, MAX_NAMES).map((site, index) => (
            <span key={site}>
              {index > 0 && ", "}
              <a href={siteHref(site)}>{site}</a>
            </span>
          ))}
          {sites.length > MAX_NAMES && ` and ${formatCount(sites.length - MAX_NAMES, "more site")}`}:{" "}
          <WithCode text={message} />
        </li>
      ))}
      {more > 0 && <li class="quiet">and {formatCount(more, "more site")}</li>}
    </ul>
  );
}
