import type Sqlite from "better-sqlite3";
import { openFile, storageError } from "../../shared/database/sqlite.ts";
import { damagedDatabase } from "../store/store.ts";

/** The columns are read from the file itself, because a backup may have an older schema. */
const JSON_COLUMNS = `SELECT t.name AS "table", c.name AS "column" FROM sqlite_schema t, pragma_table_info(t.name) c
  WHERE t.type = 'table' AND c.type = 'TEXT' AND c.name IN ('body', 'plan', 'assigned', 'signatures', 'paused', 'requests')`;

/**
 * Reads all pages, indexes and documents of a hub's database, even while a hub uses it. Throws
 * `storage` for the first damage that it finds. If the file is a copy, `name` names the original
 * database in errors.
 */
export function checkDatabase(file: string, name: string = file): void {
  const sql = openFile(file, true);
  try {
    const damage = findDamage(sql);
    if (damage !== null) throw damagedDatabase(damage, name);
  } catch (error) {
    throw storageError(error, name);
  } finally {
    sql.close();
  }
}

function findDamage(sql: Sqlite.Database): string | null {
  const finding = String(sql.pragma("integrity_check(1)", { simple: true }));
  if (finding !== "ok") return finding.replaceAll("\n", " ");
  for (const { table, column } of sql.prepare<[], { table: string; column: string }>(JSON_COLUMNS).all()) {
    const invalid = sql.prepare(`SELECT * FROM "${table}" WHERE "${column}" NOT NULL AND NOT json_valid("${column}")`);
    const key = invalid.pluck().get();
    if (key !== undefined) return `the row ${String(key)} of the table ${table} is not valid JSON`;
  }
  return null;
}
