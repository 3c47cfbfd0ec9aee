import { siteHref } from "../../../../shared/findings/status/links.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { siteName } from "../state/site-names.ts";

const MAX_CHIPS = 3;

export function SiteLink({ id }: { id: string }) {
  return (
    <a href={siteHref(id)} title={id}>
      {siteName(id)}
    </a>
  );
}

/** Names the first few of `count` sites. `href` leads to a list of all of them. */
export function SiteChips({ first, count, href }: { first: readonly string[]; count: number; href?: string }) {
  const shown = first.slice(0, count > MAX_CHIPS + 1 ? MAX_CHIPS : count);
  const more = formatCount(count - shown.length, "more site");
  return (
    <span class="tags">
      {shown.map((id) => (
        <SiteLink key={id} id={id} />
      ))}
      {count > shown.length &&
        (href === undefined ? (
          <span class="tags-more">{more}</span>
        ) : (
          <a class="tags-more" href={href}>
            {more}
          </a>
        ))}
    </span>
  );
}
