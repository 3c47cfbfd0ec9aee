import { existsSync, renameSync, rmSync, statSync } from "node:fs";
import Sqlite from "better-sqlite3";
import { AppError } from "../errors.ts";
import { syncFolderOf } from "../files/sync-folder.ts";
import type { Journal } from "../ports.ts";

/**
 * An open SQLite file. All calls are synchronous and throw `AppError` with `storage`, or `internal`
 * for invalid SQL.
 */
export interface Database {
  get<Row>(sql: string, ...values: Value[]): Row | undefined;
  all<Row>(sql: string, ...values: Value[]): Row[];
  /** May be called only inside a transaction. */
  run(sql: string, ...values: Value[]): void;
  /**
   * Writes all changes of `work` or none, and syncs them to the disk before it returns. Nested
   * calls join the outer transaction. After a failed statement, the whole transaction fails, even
   * if `work` catches the error.
   */
  transaction<T>(effect: string, work: () => T): T;
  /** Adds a function to the SQL of this connection. */
  define(name: string, compute: (...values: Value[]) => number): void;
  close(): void;
}

export type Value = string | number | Uint8Array | null;

/**
 * How long a writer waits for another writer. It is short because the wait blocks the event loop,
 * and a second writer is a mistake anyway.
 */
const BUSY_MS = 2000;

/** Whether the file is damaged, so that it must be moved away and rebuilt. */
export function isCorrupt(error: unknown): boolean {
  const cause = error instanceof AppError ? error.cause : undefined;
  return cause instanceof Sqlite.SqliteError && isCorruptionCode(cause.code);
}

/** Whether the disk is full, read-only or failing. */
export function isWriteRefused(error: unknown): error is AppError {
  const cause = error instanceof AppError ? error.cause : undefined;
  return cause instanceof Sqlite.SqliteError && /^SQLITE_(?:FULL|READONLY|IOERR)/.test(cause.code);
}

/** Creates the error for damage that SQLite itself does not notice. `isCorrupt` recognises it. */
export function damageError(finding: string, file: string): unknown {
  return storageError(new Sqlite.SqliteError(finding, "SQLITE_CORRUPT"), file);
}

/** Limits the damaged databases that are kept, so that a failing disk does not fill up. */
const MAX_QUARANTINED = 4;

/**
 * Renames a closed, damaged database to the first free `<file>.damaged-<n>`, and returns that path.
 * If all names are taken, the last file is replaced, because the first shows how the damage began.
 * The write-ahead log is renamed after the database: a new database ignores an old log, but an old
 * database without its log would look valid and lack the latest changes.
 */
export function quarantineDatabase(file: string, journal: Journal): string {
  let n = 1;
  while (n < MAX_QUARANTINED && existsSync(quarantinedPath(file, n))) n += 1;
  const quarantined = quarantinedPath(file, n);
  journal("database.aside", "before");
  try {
    for (const suffix of ["", "-wal", "-shm"]) {
      if (existsSync(file + suffix)) renameSync(file + suffix, quarantined + suffix);
      else rmSync(quarantined + suffix, { force: true });
      journal("database.aside", "between");
    }
    syncFolderOf(file);
  } catch (cause) {
    throw new AppError("storage", "the damaged database cannot be renamed", {
      where: file,
      fix: "check that this user may write the folder, or move the file away by hand",
      cause,
    });
  }
  journal("database.aside", "after");
  return quarantined;
}

/** Returns the path of the damaged database that was moved away last, or null if there is none. */
export function newestQuarantined(file: string): string | null {
  const kept = Array.from({ length: MAX_QUARANTINED }, (_value, index) => quarantinedPath(file, index + 1)).filter(
    existsSync,
  );
  return kept.toSorted((a, b) => statSync(a).ctimeMs - statSync(b).ctimeMs).at(-1) ?? null;
}

function quarantinedPath(file: string, n: number): string {
  return `${file}.damaged-${n}`;
}

export function openFile(file: string, readonly = false): Sqlite.Database {
  try {
    return new Sqlite(file, { timeout: BUSY_MS, readonly, fileMustExist: readonly });
  } catch (cause) {
    if (cause instanceof Sqlite.SqliteError) throw storageError(cause, file);
    throw new AppError("storage", "the database cannot be opened: its folder does not exist", {
      where: file,
      fix: "create the folder and give this user the right to write it",
      cause,
    });
  }
}

export function databaseOver(sql: Sqlite.Database, file: string, journal: Journal): Database {
  const prepared = new Map<string, Sqlite.Statement>();
  let inTransaction = false;
  let failed: unknown;

  const attempt = <T>(work: () => T): T => {
    try {
      return work();
    } catch (error) {
      failed = storageError(error, file);
      throw failed;
    }
  };
  const statement = (text: string) => {
    let found = prepared.get(text);
    if (found === undefined) {
      found = sql.prepare(text);
      prepared.set(text, found);
    }
    return found;
  };
  // On a full or failing disk, SQLite rolls the transaction back by itself. A later statement would
  // then be committed on its own.
  const requireHealthyTransaction = () => {
    if (failed !== undefined) throw failed;
  };

  return {
    get: <Row>(text: string, ...values: Value[]) => attempt(() => statement(text).get(...values) as Row | undefined),
    all: <Row>(text: string, ...values: Value[]) => attempt(() => statement(text).all(...values) as Row[]),
    run: (text, ...values) => {
      if (!inTransaction) throw new AppError("internal", "a write outside a transaction");
      requireHealthyTransaction();
      attempt(() => statement(text).run(...values));
    },
    transaction: (effect, work) => {
      if (inTransaction) return work();
      journal(effect, "before");
      // IMMEDIATE waits for other writers at the start. Otherwise the transaction's first write
      // could fail.
      attempt(() => sql.exec("BEGIN IMMEDIATE"));
      inTransaction = true;
      failed = undefined;
      let result: ReturnType<typeof work>;
      try {
        result = work();
        requireHealthyTransaction();
        journal(effect, "between");
        attempt(() => sql.exec("COMMIT"));
      } catch (error) {
        if (sql.inTransaction) sql.exec("ROLLBACK");
        throw storageError(error, file);
      } finally {
        inTransaction = false;
      }
      journal(effect, "after");
      return result;
    },
    define: (name, compute) => void sql.function(name, { varargs: true }, compute),
    close: () => {
      sql.close();
    },
  };
}

/** Checks the whole file for damage, or every table that is not listed in `except`. */
export function requireUndamaged(sql: Sqlite.Database, except?: readonly string[]): void {
  const tables = sql.prepare<[], string>("SELECT name FROM sqlite_schema WHERE type = 'table'").pluck();
  const parts = except && tables.all().flatMap((name) => (except.includes(name) ? [] : `'${name}'`));
  // `quick_check(1)` checks the whole file, and stops at the first finding.
  for (const part of parts ?? [1]) {
    const finding = String(sql.pragma(`quick_check(${part})`, { simple: true }));
    if (finding !== "ok") throw new Sqlite.SqliteError(finding.split("\n").at(-1) ?? "", "SQLITE_CORRUPT");
  }
}

/**
 * Locks the file until `sql` is closed. The connection must not have read anything yet. Throws
 * `busy` if another process has the file open, even if that process is idle.
 */
export function lockExclusively(sql: Sqlite.Database, file: string): void {
  try {
    sql.pragma("locking_mode = EXCLUSIVE");
    sql.exec("BEGIN EXCLUSIVE; COMMIT");
  } catch (error) {
    if (!(error instanceof Sqlite.SqliteError && error.code.startsWith("SQLITE_BUSY"))) throw storageError(error, file);
    throw new AppError("busy", "another process has the database open", {
      where: file,
      fix: "stop every program that uses this data folder, also one that stands by",
      cause: error,
    });
  }
}

/**
 * Converts an SQLite error (https://sqlite.org/rescode.html) to an AppError, and returns other
 * errors unchanged.
 */
export function storageError(error: unknown, file: string): unknown {
  if (!(error instanceof Sqlite.SqliteError)) return error;
  const storage = (what: string, fix: string) => new AppError("storage", what, { where: file, fix, cause: error });
  const { code } = error;
  if (isCorruptionCode(code)) {
    return storage(
      `the database is damaged: ${error.message}`,
      "check the disk; move the file away, and rebuild it or restore a backup",
    );
  }
  if (code === "SQLITE_FULL") return storage("the disk is full, so the change is not stored", "free some space");
  if (code.startsWith("SQLITE_BUSY") || code.startsWith("SQLITE_LOCKED")) {
    return storage("another process is writing to the database", "let only one process run on this data folder");
  }
  if (/^SQLITE_(?:CANTOPEN|READONLY|PERM|AUTH)/.test(code)) {
    return storage(
      "the database cannot be opened for writing",
      "check that this user may write the file and its folder",
    );
  }
  if (/^SQLITE_(?:IOERR|NOMEM|PROTOCOL)/.test(code)) {
    return storage(`the database cannot be read or written: ${code}`, "check the disk and the system's log");
  }
  return new AppError("internal", `${code}: ${error.message}`, { where: file, cause: error });
}

function isCorruptionCode(code: string): boolean {
  return code.startsWith("SQLITE_CORRUPT") || code === "SQLITE_NOTADB";
}
