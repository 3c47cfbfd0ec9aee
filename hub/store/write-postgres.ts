import { type AuditHead, NO_ROWS } from "../../shared/audit/chain.ts";
import type { PostgresQuery } from "./postgres-connection.ts";
import { LAST_AUDIT, LAST_NOTICE, RUN_ID } from "./queries.ts";
import { expiry, insertRows, keptSince, quoted } from "./statements.ts";
import type { Changes, Stored, Table, Update, Value } from "./table.ts";
import { TABLES } from "./tables.ts";

const TYPES = { text: "text", integer: "bigint", bytes: "bytea" } as const;

/**
 * A release to 10,000 sites stores about 80 MB at once. If the hub built a single statement for
 * that, it would be blocked for seconds, and the server would end the idle transaction.
 */
const ROWS_PER_STATEMENT = 250;

type Row = Readonly<Record<string, Value>>;

/**
 * Must be called inside a transaction that locks the lease, so that no other transaction writes.
 * The statements of a small update are sent at once, because each awaited answer costs a network
 * round trip.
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
  const unique = uniqueRows(rows, table);
  for (let first = 0; first < unique.length; first += ROWS_PER_STATEMENT) {
    if (first > 0) await sent.pop();
    const write = table.log === undefined ? upsertRows : appendRows;
    sent.push(query(...write(name, table, unique.slice(first, first + ROWS_PER_STATEMENT))));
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

/** Each value is a parameter, because in an array, every quote of its JSON must be escaped. */
function upsertRows(name: string, table: Table, rows: readonly Row[]): Parameters<PostgresQuery> {
  const columns = Object.keys(table.columns);
  const places = `(${columns.map(() => "?").join(", ")})`;
  const values = rows.flatMap((row) => columns.map((column) => row[column] ?? null));
  return [insertRows(name, table, `VALUES ${rows.map(() => places).join(", ")}`), ...values];
}

/** Avoids `ON CONFLICT`, which would leave gaps in the row numbers. */
function appendRows(name: string, { columns, key }: Table, rows: readonly Row[]): Parameters<PostgresQuery> {
  const names = quoted(Object.keys(columns));
  const arrays = Object.values(columns).map((type) => `?::${TYPES[type]}[]`);
  const isSame = key.map((column) => `${name}."${column}" = new."${column}"`).join(" AND ");
  const sql = `INSERT INTO ${name} (row, ${names})
    SELECT (SELECT coalesce(max(row), 0) FROM ${name}) + row_number() OVER (ORDER BY position), ${names}
    FROM unnest(${arrays.join(", ")}) WITH ORDINALITY AS new (${names}, position)
    WHERE NOT EXISTS (SELECT FROM ${name} WHERE ${isSame})`;
  return [sql, ...Object.keys(columns).map((column) => rows.map((row) => row[column] ?? null))];
}
