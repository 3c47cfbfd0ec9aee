import { closeSync, openSync, rmSync } from "node:fs";
import { openDatabase } from "../../shared/database/open-database.ts";
import { AppError } from "../../shared/errors.ts";
import type { Journal } from "../../shared/ports.ts";
import { processIdentity } from "../../shared/process/process-identity.ts";
import { copyTables, verifyCopy } from "./copy-tables.ts";
import { MIGRATIONS } from "./migrations/schema.ts";
import type { Postgres } from "./postgres-connection.ts";
import { readLease, refuseLeader } from "./postgres-lease.ts";
import { forgetOrigin } from "./postgres-origin.ts";
import type { Query } from "./queries.ts";
import { writeChanges as writeToFile } from "./sqlite.ts";
import { TABLES } from "./tables.ts";
import { writeChanges } from "./write-postgres.ts";

/** The content of a store to copy. */
export interface StoreContent {
  /** The epoch of the store's last lease. */
  epoch: number;
  read: Query;
}

/** The number of rows in each table. */
export type RowCounts = Readonly<Record<string, number>>;

/**
 * Replaces the content of a database in one transaction, which `finish` can still abort by
 * throwing. Throws `busy` while a hub is the leader for that database.
 */
export function fillPostgres(
  postgres: Postgres,
  { epoch, read }: StoreContent,
  finish: () => Promise<void> = async () => {},
): Promise<RowCounts> {
  return postgres.transaction("store.copy", async (query) => {
    await query("SET LOCAL idle_in_transaction_session_timeout = '5min'");
    const lease = await readLease(query, "FOR UPDATE");
    refuseLeader(lease, { machine: processIdentity, holder: processIdentity.self });
    for (const name of Object.keys(TABLES)) await query(`DELETE FROM ${name}`);
    await forgetOrigin(query);
    await copyTables(read, (changes) => writeChanges(query, changes));
    const counts = await verifyCopy(read, query);
    // The higher epoch fences off all hubs that knew the earlier content.
    await query("UPDATE lease SET epoch = ?, holder = '', until = 0", Math.max(lease.epoch, epoch) + 1);
    await finish();
    return counts;
  });
}

/** Writes everything into a new SQLite database, which only its owner may read. */
export async function fillFile(file: string, { epoch, read }: StoreContent, journal: Journal): Promise<RowCounts> {
  createFile(file);
  const database = openDatabase({ file, migrations: MIGRATIONS, journal });
  try {
    await copyTables(read, (changes) => database.transaction("store.copy", () => writeToFile(database, changes)));
    const counts = await verifyCopy(read, database.all);
    database.transaction("store.copy", () => database.run("UPDATE lease SET epoch = ?, until = 0", epoch + 1));
    return counts;
  } finally {
    database.close();
  }
}

function createFile(file: string): void {
  try {
    for (const suffix of ["", "-wal", "-shm"]) rmSync(file + suffix, { force: true });
    closeSync(openSync(file, "wx", 0o600));
  } catch (cause) {
    throw new AppError("storage", `the file cannot be created: ${(cause as Error).message}`, {
      where: file,
      fix: "check that the folder exists, and that this user may write to it",
      cause,
    });
  }
}
