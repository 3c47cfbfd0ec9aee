/**
 * While the disk refuses writes, the agent must still correct drift and send reports. So the tables
 * that only record what it did move into memory, as temporary tables that hide the tables of the
 * same name. A restart loses these changes without harm. All other writes fail, because decisions
 * must survive a restart.
 */
import { dirname } from "node:path";
import { type Database, isWriteRefused } from "../../shared/database/sqlite.ts";
import { AppError } from "../../shared/errors.ts";
import { freeDiskSpace } from "../../shared/files/free-disk-space.ts";
import type { AgentStore } from "./store.ts";

const TABLES = ["counters", "outbox", "inventory", "held", "floor_time", "marks", "refusals", "prepared", "seen"];
const WRITTEN_TABLE = /\b(?:INTO|UPDATE|FROM) (\w+)/;
const OBJECT = "bundle, api_version, kind, namespace, name";
const NEW_OBJECT = `SELECT ${OBJECT} FROM temp.inventory EXCEPT SELECT ${OBJECT} FROM main.inventory`;
/** With less free space than this, the next write would fail again. */
const MIN_FREE_BYTES = 1024 * 1024;

export type AgentDatabase = Database & Pick<AgentStore, "diskFailure" | "retryDisk">;

export function withMemoryTables(database: Database, file: string): AgentDatabase {
  /** This is set while the tables are in memory. */
  let failure: AppError | null = null;
  let isInTransaction = false;

  const moveToMemory = (): void =>
    database.transaction("store.toMemory", () => {
      for (const table of TABLES) {
        const { sql = "" } = database.get<{ sql: string }>("SELECT sql FROM sqlite_schema WHERE name = ?", table) ?? {};
        database.run(sql.replace("CREATE TABLE", "CREATE TEMP TABLE"));
        database.run(`INSERT INTO temp.${table} SELECT * FROM main.${table}`);
      }
    });
  const moveToDisk = (): void =>
    database.transaction("store.toDisk", () => {
      for (const table of TABLES) {
        database.run(`DELETE FROM main.${table}`);
        database.run(`INSERT INTO main.${table} SELECT * FROM temp.${table}`);
        database.run(`DROP TABLE temp.${table}`);
      }
    });
  const retryDisk = (): void => {
    if (failure === null || (freeDiskSpace(dirname(file)) ?? MIN_FREE_BYTES) < MIN_FREE_BYTES) return;
    try {
      moveToDisk();
      failure = null;
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== "storage") throw error;
    }
  };
  const attempt = <T>(effect: string, work: () => T): T =>
    database.transaction(effect, () => {
      const result = work();
      // An object that is only in the inventory in memory would never be pruned after a restart.
      if (failure !== null && database.get(NEW_OBJECT) !== undefined) throw failure;
      return result;
    });

  return {
    ...database,
    diskFailure: () => failure?.message ?? null,
    retryDisk,
    run: (sql, ...values) => {
      if (failure !== null && !TABLES.includes(WRITTEN_TABLE.exec(sql)?.[1] ?? "")) throw failure;
      database.run(sql, ...values);
    },
    transaction: (effect, work) => {
      if (isInTransaction) return work();
      isInTransaction = true;
      try {
        return attempt(effect, work);
      } catch (error) {
        if (failure !== null || !isWriteRefused(error)) throw error;
        moveToMemory();
        failure = error;
        return attempt(effect, work);
      } finally {
        isInTransaction = false;
      }
    },
    close: () => {
      try {
        retryDisk();
      } finally {
        database.close();
      }
    },
  };
}
