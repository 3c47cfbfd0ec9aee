import type { Changes, Retention, Table } from "./table.ts";

const DAY_MS = 86_400_000;

/**
 * Builds an `INSERT` that works in both databases, and updates a row that has changed. `source` is
 * the SQL for the new rows, with all columns of the table.
 */
export function insertRows(name: string, { columns, key, fixed = [], log }: Table, source: string): string {
  const changeable = Object.keys(columns).filter((column) => !key.includes(column) && !fixed.includes(column));
  const insert = `INSERT INTO ${name} (${quoted(Object.keys(columns))}) ${source} ON CONFLICT (${quoted(key)}) DO`;
  if (log !== undefined || changeable.length === 0) return `${insert} NOTHING`;
  const values = changeable.map((column) => `"${column}" = excluded."${column}"`);
  // An identical row is not written again.
  const differs = changeable.map((column) => `${name}."${column}" IS DISTINCT FROM excluded."${column}"`);
  return `${insert} UPDATE SET ${values.join(", ")} WHERE ${differs.join(" OR ")}`;
}

/** Returns the sites that get these log rows, and the time before which their old rows expire. */
export function expiry(rows: NonNullable<Changes["rows"]>, { days }: Retention): { sites: string[]; before: number } {
  const earliest = rows.reduce((at, row) => Math.min(at, Number(row["at"])), Number.POSITIVE_INFINITY);
  return { sites: [...new Set(rows.map((row) => String(row["site"])))], before: earliest - days * DAY_MS };
}

/**
 * Builds a query for the time from which a site's rows are kept regardless of their age. `site` is
 * an SQL expression.
 */
export function keptSince(name: string, site: string, { newest }: Retention): string {
  return `SELECT at FROM ${name} WHERE site = ${site} ORDER BY at DESC LIMIT 1 OFFSET ${newest - 1}`;
}

/** Column names are quoted because some, such as `only`, are SQL keywords. */
export function quoted(columns: readonly string[]): string {
  return columns.map((column) => `"${column}"`).join(", ");
}
