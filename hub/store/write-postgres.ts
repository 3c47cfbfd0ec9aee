import { type AuditHead, NO_ROWS } from "../../shared/audit/chain.ts";
import type { PostgresQuery } from "./postgres-connection.ts";
import { LAST_AUDIT, LAST_NOTICE, RUN_ID } from "./queries.ts";
import { expiry, insertRows, keptSince, quoted } from "./statements.ts";
import type { Changes, Stored, Table, Update, Value } from "./table.ts";
import { TABLES } from "./tables.ts";

const TYPES = { text: "text", integer: "bigint", bytes: "bytea" } as const;

type Row = Readonly<Record<string, Value>>;

/**
 * Must be called inside a transaction that has locked the lease, so that no other transaction
 * writes. All statements are sent at once, because each awaited answer costs a network round trip.
 */
export async function writeUpdate(query: PostgresQuery, update: Update): Promise<void> {
  const stored = await readStored(query, update);
  const tables = Object.entries<Table>(TABLES);
  await Promise.all(
    tables.map(([name, table]) => writeChanges(query, { name, table, changes: table.changes(update, stored) })),
  );
}

async function readStored(query: PostgresQuery, { runs = [], notices = [], audit = [] }: Update): Promise<Stored> {
  const [last] = notices.length === 0 ? [] : await query<{ number: number | null }>(LAST_NOTICE);
  const ids = (await Promise.all(runs.map(({ run }) => query<{ id: string }>(RUN_ID, run.id)))).flat();
  const [head] = audit.length === 0 ? [] : await query<AuditHead>(LAST_AUDIT);
  return { lastNotice: last?.number ?? 0, lastAudit: head ?? NO_ROWS, runs: new Set(ids.map(({ id }) => id)) };
}

export async function writeChanges(
  query: PostgresQuery,
  { name, table, changes: { rows = [], deleted = {}, expired } }: { name: string; table: Table; changes: Changes },
): Promise<void> {
  const sent: Promise<unknown>[] = [];
  if (rows.length > 0) {
    const unique = uniqueRows(rows, table);
    const values = Object.keys(table.columns).map((column) => unique.map((row) => row[column] ?? null));
    sent.push(query(table.log === undefined ? upsertRows(name, table) : appendRows(name, table), ...values));
  }
  for (const [column, values = []] of Object.entries(deleted)) {
    if (values.length > 0) sent.push(query(`DELETE FROM ${name} WHERE "${column}" = ANY(?)`, values));
  }
  if (table.log !== undefined && (rows.length > 0 || expired !== undefined)) {
    const { sites, before } = expired ?? expiry(rows, table.log);
    const expire = `DELETE FROM ${name} AS expired
      USING unnest(?::text[]) AS changed (id), LATERAL (${keptSince(name, "changed.id", table.log)}) AS kept
      WHERE expired.site = changed.id AND expired.at < least(?::bigint, kept.at)`;
    sent.push(query(expire, sites, before));
  }
  await Promise.all(sent);
}

/**
 * PostgreSQL lets one statement write a row only once. Duplicates are resolved as in SQLite: the
 * last row wins, or the first row in a log.
 */
function uniqueRows(rows: readonly Row[], { key, log }: Table): Row[] {
  const unique = new Map<string, Row>();
  for (const row of rows) {
    const id = JSON.stringify(key.map((column) => row[column]));
    if (log === undefined || !unique.has(id)) unique.set(id, row);
  }
  return [...unique.values()];
}

function upsertRows(name: string, table: Table): string {
  return insertRows(name, table, `SELECT * FROM ${newRows(table)}`);
}

/** Avoids `ON CONFLICT`, which would leave gaps in the row numbers. */
function appendRows(name: string, table: Table): string {
  const columns = quoted(Object.keys(table.columns));
  const isSame = table.key.map((column) => `${name}."${column}" = new."${column}"`).join(" AND ");
  return `INSERT INTO ${name} (row, ${columns})
    SELECT (SELECT coalesce(max(row), 0) FROM ${name}) + row_number() OVER (ORDER BY position), ${columns}
    FROM ${newRows(table, "position")} WHERE NOT EXISTS (SELECT FROM ${name} WHERE ${isSame})`;
}

/** Builds the SQL that turns one array of values per column into rows. */
function newRows({ columns }: Table, position?: string): string {
  const arrays = Object.values(columns).map((type) => `?::${TYPES[type]}[]`);
  const names = quoted(Object.keys(columns));
  if (position === undefined) return `unnest(${arrays.join(", ")}) AS new (${names})`;
  return `unnest(${arrays.join(", ")}) WITH ORDINALITY AS new (${names}, ${position})`;
}
