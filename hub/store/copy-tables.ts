import { AppError } from "../../shared/errors.ts";
import type { Query } from "./queries.ts";
import { quoted } from "./statements.ts";
import type { Table, Value } from "./table.ts";
import { TABLES } from "./tables.ts";

type Row = Readonly<Record<string, Value>>;
/** Writes rows to an empty table. */
type Write = (table: { name: string; table: Table; changes: { rows: readonly Row[] } }) => void | Promise<void>;

/** Pages are small because the plan of a single run can take megabytes. */
const ROWS_PER_PAGE = 100;

/**
 * Copies the whole content of a store, except for its lease. The store must not change meanwhile.
 */
export async function copyTables(read: Query, write: Write): Promise<void> {
  for (const [name, described] of Object.entries<Table>(TABLES)) {
    const table = withRowNumbers(described);
    for await (const rows of pagesOf(read, name, table)) await write({ name, table, changes: { rows } });
  }
}

/**
 * Checks that both stores have the same number of rows in each table, and returns these numbers.
 */
export async function verifyCopy(source: Query, copy: Query): Promise<Readonly<Record<string, number>>> {
  const counts: Record<string, number> = {};
  for (const name of Object.keys(TABLES)) {
    const sql = `SELECT count(*) AS count FROM ${name}`;
    const [expected, found] = [await source<{ count: number }>(sql), await copy<{ count: number }>(sql)];
    counts[name] = found[0]?.count ?? 0;
    if (counts[name] === expected[0]?.count) continue;
    throw new AppError("busy", `the table ${name} changed while it was copied`, { fix: "run the command again" });
  }
  return counts;
}

/**
 * The rows of a log keep their numbers in the copy, because clients page through events by them.
 */
function withRowNumbers(table: Table): Table {
  if (table.log === undefined) return table;
  const { log: _log, ...rest } = table;
  return { ...rest, columns: { row: "integer", ...table.columns }, key: ["row"] };
}

async function* pagesOf(read: Query, name: string, table: Table): AsyncGenerator<readonly Row[]> {
  const position = table.byArrival === true ? ["rowid"] : table.key;
  const columns = quoted([...new Set([...position, ...Object.keys(table.columns)])]);
  const after = `WHERE (${quoted(position)}) > (${position.map(() => "?").join(", ")})`;
  const order = `ORDER BY ${quoted(position)} LIMIT ${ROWS_PER_PAGE}`;
  let rows = await read<Row>(`SELECT ${columns} FROM ${name} ${order}`);
  for (let last = rows.at(-1); last !== undefined; last = rows.at(-1)) {
    yield rows;
    const values = position.map((column) => last?.[column] ?? null);
    rows = await read<Row>(`SELECT ${columns} FROM ${name} ${after} ${order}`, ...values);
  }
}
