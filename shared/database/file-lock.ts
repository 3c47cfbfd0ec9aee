import Sqlite from "better-sqlite3";

/**
 * Locks a file for this process, and returns the function that releases the lock. Returns null if
 * another process holds the lock. The operating system releases the lock when the process ends,
 * even after a crash.
 */
export function tryLockFile(file: string): (() => void) | null {
  const sql = new Sqlite(file, { timeout: 0 });
  try {
    sql.exec("BEGIN EXCLUSIVE");
  } catch (error) {
    sql.close();
    if (error instanceof Sqlite.SqliteError && error.code.startsWith("SQLITE_BUSY")) return null;
    throw error;
  }
  return () => {
    sql.close();
  };
}
