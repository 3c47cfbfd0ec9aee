import type { ComponentChildren } from "preact";

/** On a phone each row becomes a card, and the style sheet puts these titles before its cells. */
export function columnTitles(titles: readonly string[]): Record<string, string> {
  return Object.fromEntries(titles.map((title, index) => [`--column-${index + 1}`, JSON.stringify(title)]));
}

/** The style sheet supports at most five columns. The children are the rows of the table. */
export function ListTable({ columns, children }: { columns: readonly string[]; children: ComponentChildren }) {
  return (
    <table class="list-table" style={columnTitles(columns)}>
      <thead>
        <tr>
          {columns.map((title) => (
            <th key={title} scope="col">
              {title}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>{children}</tbody>
    </table>
  );
}
