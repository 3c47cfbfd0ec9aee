/**
 * SQLite checks the structure of its pages, but not the values in them. So the database keeps the
 * sum of the CRCs of its schema and its rows, and triggers update the sum with each write.
 *
 * Older agents write to the same file, and know nothing of the sum. Stored triggers count all
 * writes in `unsummed`, and this agent's temporary triggers subtract its own writes again. So the
 * sum is valid only while `unsummed` is 0.
 */
import { crc32 } from "node:zlib";
import type { Database, Value } from "../../shared/database/sqlite.ts";

const CREATE = `CREATE TABLE IF NOT EXISTS checksum (
  only INTEGER PRIMARY KEY CHECK (only = 1),
  total INTEGER NOT NULL,
  unsummed INTEGER NOT NULL,
  schema INTEGER NOT NULL
) STRICT`;
const SCHEMA_VERSION = "(SELECT schema_version FROM pragma_schema_version)";
/**
 * Blobs are left out, because they are verified by their hashes when they are read, and can be
 * fetched again one by one.
 */
const TABLES = `SELECT name FROM sqlite_schema
  WHERE type = 'table' AND name NOT IN ('blobs', 'checksum') AND name NOT LIKE 'sqlite%'`;

export class Checksum {
  private readonly database: Database;

  constructor(database: Database) {
    this.database = database;
    database.define("crc", crcOf);
  }

  /** Also returns false if there is no valid sum to compare with. */
  isWrong(): boolean {
    const stored = this.storedTotal();
    // The stored sum is read twice, because another program may have written in between.
    return stored !== null && stored !== this.computeTotal() && stored === this.storedTotal();
  }

  /** Installs the triggers that keep the sum correct for all later writes of this connection. */
  maintain(): void {
    const { run, transaction } = this.database;
    transaction("store.checksum", () => {
      const isStored = this.storedTotal() !== null;
      run(CREATE);
      for (const table of this.tables()) {
        const [add, remove] = [`+ ${this.crcSql(table, "NEW")}`, `- ${this.crcSql(table, "OLD")}`];
        for (const [write, change] of Object.entries({ insert: add, update: `${add} ${remove}`, delete: remove })) {
          const trigger = (on: string) => `${table}_${write} AFTER ${write} ON ${on} BEGIN UPDATE checksum`;
          run(`CREATE TRIGGER IF NOT EXISTS count_${trigger(table)} SET unsummed = unsummed + 1; END`);
          // The name needs `main.`, because a temporary table may have the same name.
          const sum = trigger(`main.${table}`);
          run(`CREATE TEMP TRIGGER sum_${sum} SET unsummed = unsummed - 1, total = total ${change}; END`);
        }
      }
      if (!isStored) run(`INSERT OR REPLACE INTO checksum VALUES (1, ?, 0, ${SCHEMA_VERSION})`, this.computeTotal());
    });
  }

  /** Returns null after a write by another program, or after a migration. */
  private storedTotal(): number | null {
    const { get } = this.database;
    if (get("SELECT 1 FROM sqlite_schema WHERE name = 'checksum'") === undefined) return null;
    const row = get<{ total: number }>(`SELECT total FROM checksum WHERE unsummed = 0 AND schema = ${SCHEMA_VERSION}`);
    return row?.total ?? null;
  }

  private computeTotal(): number {
    const rows = this.tables().map((table) => `(SELECT total(${this.crcSql(table, table)}) FROM main.${table})`);
    const sums = ["(SELECT total(crc(sql)) FROM sqlite_schema)", ...rows];
    return this.database.get<{ total: number }>(`SELECT ${sums.join(" + ")} AS total`)?.total ?? 0;
  }

  private tables(): string[] {
    return this.database.all<{ name: string }>(TABLES).map(({ name }) => name);
  }

  private crcSql(table: string, row: string): string {
    const columns = this.database.all<{ name: string }>("SELECT name FROM pragma_table_info(?)", table);
    return `crc(${columns.map(({ name }) => `${row}."${name}"`).join(", ")})`;
  }
}

function crcOf(...values: Value[]): number {
  // An empty buffer is passed as text, because zlib would reset the CRC for it.
  const dataOf = (value: Value): string | Uint8Array =>
    value instanceof Uint8Array && value.length > 0 ? value : `${value},`;
  return values.reduce<number>((crc, value) => crc32(dataOf(value), crc), 0);
}
