import { existsSync } from "node:fs";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { openDatabase } from "../../shared/database/open-database.ts";
import { type Database, openFile, type Value } from "../../shared/database/sqlite.ts";
import { noJournal } from "../../shared/ports.ts";
import { MIGRATIONS } from "./sqlite.ts";
import { siteStateStore } from "./sqlite-site-state.ts";
import type { Cell, Snapshots, Tables } from "./store.ts";

/**
 * These tables must be stored in the cluster before the agent acts on them, so that a successor on
 * another node knows them.
 */
const DECISIONS = ["holds", "adoptions", "marks", "assignment", "roots", "records", "head", "versions"];
/**
 * These tables only record the past. If they are out of date, a successor finds the rest again, or
 * sends it twice.
 */
const RECORDS = ["inventory", "held", "floor_time", "outbox"];
/**
 * The counters are not part of any hash, because they change with each report, and the hub raises
 * them after a loss.
 */
const COUNTERS = "counters";
const COPIED = [...DECISIONS, ...RECORDS, COUNTERS];
/** These tables are not copied, because they describe what this data folder has fetched. */
const CACHES = ["seen", "refusals", "prepared"];
/**
 * The agent must know each object that it has created, but can compute the object's hashes again.
 */
const OBJECTS = "SELECT bundle, api_version, kind, namespace, name FROM inventory";
const FILES = "SELECT DISTINCT value FROM versions, json_each(versions.files)";

/** Opens a second connection to the agent's database. Throws `storage`. */
export function openSnapshots(file: string): Snapshots {
  const database = openDatabase({ file, journal: noJournal, tempInMemory: true, migrations: MIGRATIONS });
  const { get, all, run, transaction } = database;
  const hashOf = (queries: readonly string[]): string =>
    sha256Hex(queries.map((query) => JSON.stringify(rowsOf(database, query))).join());
  const select = (table: string): string => `SELECT * FROM ${table}`;
  let cached: { version: unknown; decisions: string; records?: string } | null = null;
  const current = (): NonNullable<typeof cached> => {
    const version = get<{ data_version: number }>("PRAGMA data_version")?.data_version;
    if (cached === null || cached.version !== version) {
      // The digest of a version is enough to identify its whole row.
      const queries = DECISIONS.map((table) => (table === "versions" ? "SELECT digest FROM versions" : select(table)));
      cached = { version, decisions: hashOf([...queries, OBJECTS]) };
    }
    return cached;
  };
  return {
    decisionsHash: () => current().decisions,
    recordsHash: () => (current().records ??= hashOf(RECORDS.map(select))),
    isEmpty: () => get("SELECT 1 FROM roots") === undefined,
    read: () => Object.fromEntries(COPIED.map((table) => [table, rowsOf(database, select(table))])),
    replace: (tables) => {
      transaction("store.replace", () => {
        const { versionMarks, raiseVersionMarks } = siteStateStore(database);
        const marks = versionMarks();
        for (const table of CACHES) run(`DELETE FROM ${table}`);
        for (const table of COPIED) replaceTable(database, table, tables[table] ?? []);
        // The local version marks stay if they are higher, because the cluster may have been
        // restored from a backup.
        for (const [bundle, ofBundle] of marks) raiseVersionMarks(bundle, ofBundle);
        run(`DELETE FROM blobs WHERE sha256 NOT IN (${FILES})`);
      });
      cached = null;
    },
    files: () => all<{ value: string }>(FILES).map(({ value }) => value),
    hasFile: (sha256) => get("SELECT 1 FROM blobs WHERE sha256 = ?", sha256) !== undefined,
    addFile: (sha256, bytes) =>
      transaction("store.addFile", () => run("INSERT OR REPLACE INTO blobs VALUES (?, ?)", sha256, bytes)),
    close: database.close,
  };
}

/**
 * Reads a file of a version. It works with any schema version of the database, and while an agent
 * uses it.
 */
export function storedFile(file: string, sha256: string): Uint8Array | null {
  if (!existsSync(file)) return null;
  const sql = openFile(file, true);
  try {
    return sql.prepare<[string], Buffer>("SELECT bytes FROM blobs WHERE sha256 = ?").pluck().get(sha256) ?? null;
  } finally {
    sql.close();
  }
}

function rowsOf({ all }: Database, query: string): Tables[string] {
  const cellOf = (value: Value): Cell =>
    value instanceof Uint8Array ? { latin1: Buffer.from(value).toString("latin1") } : value;
  return all<Record<string, Value>>(query).map((row) =>
    Object.fromEntries(Object.entries(row).map(([column, value]) => [column, cellOf(value)])),
  );
}

/** Columns of a newer schema are left out. */
function replaceTable({ all, run }: Database, table: string, rows: Tables[string]): void {
  const known = all<{ name: string }>("SELECT name FROM pragma_table_info(?)", table).map(({ name }) => name);
  const valueOf = (cell: Cell = null): Value =>
    typeof cell === "object" && cell !== null ? Buffer.from(cell.latin1, "latin1") : cell;
  // The schema creates the single row of these two tables, and their queries rely on that row.
  if (rows.length > 0 || (table !== COUNTERS && table !== "floor_time")) run(`DELETE FROM ${table}`);
  for (const row of rows) {
    const columns = known.filter((column) => column in row);
    const insert = `INSERT INTO ${table} (${columns.join()}) VALUES (${columns.map(() => "?").join()})`;
    run(insert, ...columns.map((column) => valueOf(row[column])));
  }
}
