import type { ComponentChildren } from "preact";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { hrefWith, queryValue } from "../state/router.ts";

/** A click on a title with `sort` sets that parameter of the URL. The first names the column. */
export type Column = string | readonly { title: string; sort: string | null }[];

interface Props {
  columns: readonly Column[];
  class?: string;
  children: ComponentChildren;
}

/**
 * The children are the rows. On a phone each row becomes a card, and the style sheet puts the
 * titles of up to seven columns before its cells.
 */
export function ListTable({ columns, class: name = "", children }: Props) {
  const titles = columns.map((column) => (typeof column === "string" ? column : column[0]?.title));
  const style = Object.fromEntries(titles.map((title, index) => [`--column-${index + 1}`, JSON.stringify(title)]));
  return (
    <table class={`list-table panel ${name}`} style={style}>
      <thead>
        <tr>
          {columns.map((column, index) => (
            <Heading key={index} column={column} />
          ))}
        </tr>
      </thead>
      <tbody>{children}</tbody>
    </table>
  );
}

function Heading({ column }: { column: Column }) {
  if (typeof column === "string") return <th scope="col">{column}</th>;
  const chosen = column.find(({ sort }) => sort === queryValue("sort"));
  return (
    <th scope="col" aria-sort={chosen && "ascending"}>
      {column.map((each) => (
        <a key={each.title} href={hrefWith({ sort: each.sort, from: null })} aria-current={each === chosen}>
          {each.title}
        </a>
      ))}
    </th>
  );
}

interface PagerProps {
  from: number;
  total: number;
  size: number;
  /** Another page begins at the element with this id. */
  top?: string;
}

export function SitePager({ from, total, size, top }: PagerProps) {
  if (total <= size) return null;
  return (
    <nav class="pager" aria-label="Pages of the list">
      <span>
        {(from + 1).toLocaleString("en")} to {Math.min(total, from + size).toLocaleString("en")} of{" "}
        {formatCount(total, "site")}
      </span>
      {from > 0 && <a href={pageHref({ from: from > size ? String(from - size) : null }, top)}>Previous</a>}
      {from + size < total && <a href={pageHref({ from: String(from + size) }, top)}>Next</a>}
    </nav>
  );
}

/** A link to another page of a list leads to the top of that list. */
export function pageHref(changes: Readonly<Record<string, string | null>>, top = "main"): string {
  return `${hrefWith(changes)}#${top}`;
}
