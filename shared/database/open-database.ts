import { statSync } from "node:fs";
import { AppError } from "../errors.ts";
import { syncFolderOf } from "../files/sync-folder.ts";
import { type Journal, noJournal } from "../ports.ts";
import { applyMigrations, knownSchema, type Migration, upgradeDatabase } from "./migrations.ts";
import { type Database, databaseOver, openFile, requireUndamaged, storageError } from "./sqlite.ts";

/** With this file name, SQLite keeps the database in memory and creates no file. Tests use it. */
const IN_MEMORY = ":memory:";
const PAGE_CACHE_KIB = 2000;
/**
 * The write-ahead log shrinks to this size after a large transaction, because agents run on small
 * disks.
 */
const LOG_BYTES = 4 * 1024 * 1024;

/**
 * Opens or creates a database in an existing folder, checks it, and applies the missing
 * `migrations`. The number of migrations is the version of the schema, which is kept in
 * `user_version`. `begin` fills a new database in the transaction that creates it. With `keepCopy`,
 * an older database is copied before its schema changes.
 *
 * Throws `storage`, also for a damaged database (see `isCorrupt`), and `busy` if another process is
 * using a database that needs an upgrade.
 */
export function openDatabase(options: {
  file: string;
  migrations: readonly Migration[];
  journal: Journal;
  begin?: (database: Database) => void;
  keepCopy?: boolean;
  tempInMemory?: boolean;
  /** Tables that are too large to check for damage at every start. */
  unchecked?: readonly string[];
}): Database {
  const { file, migrations, journal, begin } = options;
  // The inode is read before the file is opened, to detect a restore that replaces the file
  // meanwhile.
  const opened = inodeOf(file);
  const sql = openFile(file);
  const database = databaseOver(sql, file, journal);
  try {
    // This read waits while a restore holds the lock, and the restore replaces the file.
    const found = knownSchema(database, migrations.length, file);
    const isReplaced = inodeOf(file) !== opened;
    const isOlder = found > 0 && found < migrations.length;
    if (isReplaced || isOlder) {
      sql.close();
      if (!isReplaced) upgradeDatabase(options);
      return openDatabase(options);
    }
    const mode = sql.pragma("journal_mode = WAL", { simple: true });
    if (mode !== "wal" && file !== IN_MEMORY) {
      throw new AppError("storage", "this file system cannot hold the database: it has no shared memory maps", {
        where: file,
        fix: "keep the data folder on a local disk",
      });
    }
    sql.pragma("synchronous = FULL");
    sql.pragma("foreign_keys = ON");
    sql.pragma(`cache_size = -${PAGE_CACHE_KIB}`);
    // A container may have no folder for temporary files.
    if (options.tempInMemory === true) sql.pragma("temp_store = MEMORY");
    sql.pragma("mmap_size = 0");
    sql.pragma(`journal_size_limit = ${LOG_BYTES}`);
    requireUndamaged(sql, options.unchecked);
    if (found === 0) applyMigrations(sql, database, migrations, begin);
    // SQLite syncs the file, but not the file's entry in its folder.
    if (file !== IN_MEMORY) syncFolderOf(file);
  } catch (error) {
    sql.close();
    throw storageError(error, file);
  }
  return database;
}

/**
 * Opens a database for reading, while another process may write to it. Throws `storage`, also for
 * another version of the schema.
 */
export function openReadOnly({ file, migrations }: { file: string; migrations: readonly Migration[] }): Database {
  const sql = openFile(file, true);
  const database = databaseOver(sql, file, noJournal);
  try {
    const found = knownSchema(database, migrations.length, file);
    if (found === migrations.length) return database;
    throw new AppError("storage", `the database has schema ${found}, this program reads schema ${migrations.length}`, {
      where: file,
      fix: "use the program that wrote it",
    });
  } catch (error) {
    sql.close();
    throw storageError(error, file);
  }
}

function inodeOf(file: string): number | undefined {
  return statSync(file, { throwIfNoEntry: false })?.ino;
}
