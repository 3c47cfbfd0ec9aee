import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { AppError, messageOf } from "../../shared/errors.ts";
import { followFile } from "../../shared/files/follow-files.ts";
import { readTextFile } from "../../shared/files/read-text-file.ts";
import { type Journal, type Log, noJournal } from "../../shared/ports.ts";
import { maskPassword } from "../../shared/process/mask-password.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import type { ServerStore } from "../admin/server-store.ts";
import { databaseFile, type HubConfig } from "../config.ts";
import { folderRoster } from "../store/folder-roster.ts";
import { moveStore, type StorePlace } from "../store/move-store.ts";
import { markBackup } from "../store/newest-backup.ts";
import { postgresStore } from "../store/postgres.ts";
import { recordPostgresBackup } from "../store/postgres-backups.ts";
import type { PostgresAccess } from "../store/postgres-connection.ts";
import { copyPostgresToFile, replacePostgres, requireNoLeader } from "../store/postgres-copy.ts";
import { postgresRoster } from "../store/postgres-roster.ts";
import { PostgresWitness } from "../store/postgres-witness.ts";
import type { Roster } from "../store/roster.ts";
import { sqliteStore } from "../store/sqlite.ts";
import type { Store } from "../store/store.ts";

type StoreConfig = Pick<HubConfig, "dataDir" | "store">;

/**
 * Opens the configured store, which is SQLite in `dataDir` or PostgreSQL. Only a running hub passes
 * `log`. Commands do not, because they take no lease and do not watch for lost changes.
 */
export async function openHubStore(config: StoreConfig, journal: Journal, log?: Log): Promise<Store> {
  createDataDir(config);
  if (config.store === undefined) return sqliteStore({ file: databaseFile(config), journal });
  const witness = log && new PostgresWitness(join(config.dataDir, "postgres-position.json"), log, systemClock);
  return postgresStore(readPostgresAccess(config.store), { journal, witness });
}

export async function openRoster(config: StoreConfig): Promise<Roster> {
  createDataDir(config);
  if (config.store === undefined) return folderRoster(join(config.dataDir, "hubs"));
  return postgresRoster(readPostgresAccess(config.store));
}

/** Does the work of `skerry-hub migrate`. */
export async function moveHubStore(from: StoreConfig, to: StoreConfig): Promise<Readonly<Record<string, number>>> {
  if (to.store === undefined) createDataDir(to);
  return moveStore(placeOf(from), placeOf(to), noJournal);
}

function createDataDir({ dataDir }: StoreConfig): void {
  try {
    mkdirSync(dataDir, { recursive: true });
  } catch (cause) {
    throw new AppError("config", `the data folder cannot be created: ${messageOf(cause)}`, {
      where: dataDir,
      fix: "set `dataDir` to a folder that the hub's user can write to",
      cause,
    });
  }
}

/** The PostgreSQL operations for `skerry-hub backup` and `skerry-hub restore`. */
export const serverStore: ServerStore = {
  copy: (config, file) => copyPostgresToFile(accessOf(config), file),
  requireNoLeader: (config) => requireNoLeader(accessOf(config)),
  replace: (config, files) => replacePostgres(accessOf(config), files),
};

/** Records a completed backup in the place where the hub looks for it. */
export async function recordBackup(config: StoreConfig, file: string): Promise<void> {
  if (config.store === undefined) markBackup(config.dataDir, file);
  else await recordPostgresBackup(readPostgresAccess(config.store));
}

function accessOf({ store }: StoreConfig): PostgresAccess {
  if (store === undefined) throw new AppError("internal", "the store of this hub is a file");
  return readPostgresAccess(store);
}

function placeOf(config: StoreConfig): StorePlace {
  if (config.store === undefined) return { name: databaseFile(config), file: databaseFile(config) };
  return { name: maskPassword(config.store.postgres), postgres: readPostgresAccess(config.store) };
}

/** Throws `config` where a file cannot be read. */
function readPostgresAccess({ postgres, passwordFile, caFile }: NonNullable<HubConfig["store"]>): PostgresAccess {
  const read = (file: string) => readTextFile(file, "this file for the connection to PostgreSQL cannot be read");
  return {
    url: postgres,
    ...(passwordFile !== undefined && { password: followFile(passwordFile, (file) => read(file).replace(/\n$/, "")) }),
    ...(caFile !== undefined && { ca: read(caFile) }),
  };
}
