import { existsSync, linkSync, renameSync } from "node:fs";
import type Sqlite from "better-sqlite3";
import { isCorrupt, lockExclusively, openFile, storageError } from "../../shared/database/sqlite.ts";
import { syncFolderOf } from "../../shared/files/sync-folder.ts";
import type { Journal } from "../../shared/ports.ts";

/**
 * Replaces a file with `draft`, keeps the old content as `<file>.replaced-<n>`, and returns that
 * path. At every moment, either the old or the new file is in place.
 */
export function replaceFile(file: string, draft: string, journal: Journal): string {
  const kept = freeName(file);
  journal("restore.replace", "before");
  // SQLite would otherwise apply the old database's write-ahead log to the new database.
  for (const suffix of ["-wal", "-shm"]) if (existsSync(file + suffix)) renameSync(file + suffix, kept + suffix);
  linkSync(file, kept);
  journal("restore.replace", "between");
  renameSync(draft, file);
  syncFolderOf(file);
  journal("restore.replace", "after");
  return kept;
}

/** Returns the first free name of the form `<file>.replaced-<n>`. */
export function freeName(file: string): string {
  let n = 1;
  while (existsSync(`${file}.replaced-${n}`)) n += 1;
  return `${file}.replaced-${n}`;
}

/**
 * Locks the hub's database, so that no hub can start until the result is closed, and merges the
 * write-ahead log into it. Creates an empty file if none exists. Returns null for a damaged
 * database. Throws `busy` if a hub is running or standing by.
 */
export function lockDatabase(file: string): Sqlite.Database | null {
  const sql = openFile(file);
  try {
    lockExclusively(sql, file);
    sql.pragma("journal_mode = DELETE");
    return sql;
  } catch (error) {
    sql.close();
    const cause = storageError(error, file);
    if (isCorrupt(cause)) return null;
    throw cause;
  }
}
