import { closeSync, fsyncSync, openSync, renameSync, rmSync } from "node:fs";
import type Sqlite from "better-sqlite3";
import { AppError } from "../errors.ts";
import { syncFolderOf } from "../files/sync-folder.ts";
import { type Journal, noJournal } from "../ports.ts";
import { openFile, storageError } from "./sqlite.ts";

/** Copies a database that another process may be using. */
export function copyDatabase(from: string, to: string): void {
  const sql = openFile(from, true);
  try {
    copyOpenDatabase(sql, to, noJournal);
  } finally {
    sql.close();
  }
}

/**
 * Copies the current content to a file that only its owner may read. After a power cut, the copy is
 * either complete or absent. `finish` may change the copy before it gets its final name.
 */
export function copyOpenDatabase(
  sql: Sqlite.Database,
  copy: string,
  journal: Journal,
  finish: (draft: string) => void = () => {},
): void {
  const draft = `${copy}.new`;
  journal("database.copy", "before");
  try {
    // The empty file is created first, because SQLite would create a file that everybody may read.
    rmSync(draft, { force: true });
    closeSync(openSync(draft, "wx", 0o600));
    sql.prepare("VACUUM INTO ?").run(draft);
    finish(draft);
    // SQLite does not sync this file.
    const handle = openSync(draft, "r");
    fsyncSync(handle);
    closeSync(handle);
    journal("database.copy", "between");
    renameSync(draft, copy);
    syncFolderOf(copy);
  } catch (error) {
    rmSync(draft, { force: true });
    const cause = storageError(error, copy);
    if (cause instanceof AppError) throw cause;
    throw new AppError("storage", `the copy cannot be written: ${(error as Error).message}`, {
      where: copy,
      fix: "check that the folder exists, that this user may write to it, and that the disk has room",
      cause,
    });
  }
  journal("database.copy", "after");
}
