import { existsSync } from "node:fs";
import type Sqlite from "better-sqlite3";
import { AppError } from "../errors.ts";
import type { Journal } from "../ports.ts";
import { VERSION } from "../version.ts";
import { copyOpenDatabase } from "./copy-database.ts";
import { type Database, databaseOver, lockExclusively, openFile, requireUndamaged, storageError } from "./sqlite.ts";
import { runStatements, type Statements } from "./statements.ts";

/** A migration is SQL, or a function that rewrites rows. */
export type Migration = string | (() => Statements);

/**
 * Records which program version created each schema, so that an older program can tell the user
 * which version to run.
 */
const PROGRAMS = "CREATE TABLE IF NOT EXISTS programs (schema INTEGER PRIMARY KEY, version TEXT NOT NULL) STRICT";

/**
 * Returns the version of the schema, which is 0 for a new file. Throws `storage` if the schema is
 * newer than `known`.
 */
export function knownSchema(database: Database, known: number, file: string): number {
  const found = database.get<{ user_version: number }>("PRAGMA user_version")?.user_version ?? 0;
  if (found <= known) return found;
  const program = programOf(database, found) ?? "a newer version";
  const copy = copyPath(file, program);
  throw new AppError("storage", `the database was upgraded by ${program}, and this is ${VERSION}`, {
    where: file,
    fix: `run ${program} again${existsSync(copy) ? `, or restore the copy from before the upgrade: ${copy}` : ""}`,
  });
}

/** Returns the path of the copy that is made before the upgrade to `version`. */
function copyPath(file: string, version: string): string {
  return `${file}.before-${version}`;
}

/**
 * Returns the program version that created a schema, or null if none is recorded.
 */
function programOf(database: Database, schema: number): string | null {
  if (database.get("SELECT 1 FROM sqlite_schema WHERE name = 'programs'") === undefined) return null;
  return database.get<{ version: string }>("SELECT version FROM programs WHERE schema = ?", schema)?.version ?? null;
}

/**
 * Applies the missing migrations in one transaction. Does nothing if another process has already
 * applied them.
 */
export function applyMigrations(
  sql: Sqlite.Database,
  database: Database,
  migrations: readonly Migration[],
  begin?: (database: Database) => void,
): void {
  database.transaction("database.migrate", () => {
    const found = Number(sql.pragma("user_version", { simple: true }));
    if (found >= migrations.length) return;
    for (const migration of migrations.slice(found)) {
      if (typeof migration === "string") sql.exec(migration);
      else runStatements(database, migration());
    }
    sql.exec(PROGRAMS);
    database.run("INSERT OR REPLACE INTO programs VALUES (?, ?)", migrations.length, VERSION);
    sql.pragma(`user_version = ${migrations.length}`);
    if (found === 0) begin?.(database);
  });
}

/**
 * Applies the missing migrations under an exclusive lock, because an older program that has the
 * database open would keep writing in the old format. Throws `busy` if another process has it open.
 */
export function upgradeDatabase({
  file,
  migrations,
  journal,
  keepCopy = false,
}: {
  file: string;
  migrations: readonly Migration[];
  journal: Journal;
  keepCopy?: boolean;
}): void {
  const sql = openFile(file);
  try {
    lockExclusively(sql, file);
    sql.pragma("synchronous = FULL");
    requireUndamaged(sql);
    if (keepCopy) copyOpenDatabase(sql, copyPath(file, VERSION), journal);
    applyMigrations(sql, databaseOver(sql, file, journal), migrations);
  } catch (error) {
    throw storageError(error, file);
  } finally {
    sql.close();
  }
}
