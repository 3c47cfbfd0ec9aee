import type { AuditHead } from "../../shared/audit/chain.ts";
import type { Batch, Person } from "./store.ts";

export type Value = string | number | Uint8Array | null;

/** A column's type in both databases. */
type ColumnType = "text" | "integer" | "bytes";

/** Describes a table of the hub's store, for both SQLite and PostgreSQL. */
export interface Table<Column extends string = string> {
  columns: Readonly<Record<Column, ColumnType>>;
  /** These columns identify a row. */
  key: readonly Column[];
  /** These columns keep their first value when a row is updated. */
  fixed?: readonly Column[];
  /**
   * Makes the table an append-only log, in which a row whose key already exists is skipped. The
   * store numbers the rows in a column `row`. The table must have the columns `site` and `at`.
   */
  log?: Retention;
  /** The rows are read in the order in which they were inserted. */
  byArrival?: true;
  changes(update: Update, stored: Stored): Changes<Column>;
}

/**
 * When a site gets a new row, its rows that are older than `days` are deleted, except for the
 * `newest` rows. This way, a silent site keeps its history, and a wrong clock cannot delete all of
 * it.
 */
export interface Retention {
  days: number;
  newest: number;
}

/** `rows` are written before the deletions are applied. */
export interface Changes<Column extends string = string> {
  rows?: readonly Readonly<Record<Column, Value>>[] | undefined;
  /** For each column, the values whose rows are deleted. */
  deleted?: { readonly [name in Column]?: readonly Value[] | undefined };
  /** In a log, this replaces the expiry that follows from the new rows. */
  expired?: Batch["expiredLogs"];
}

/** A batch, or the change of a person's token. */
export interface Update extends Batch {
  people?: readonly Person[];
  /** The names of the people whose tokens are deleted. */
  revokedPeople?: readonly string[];
}

/** The existing data that new rows depend on. It is read in the transaction that writes them. */
export interface Stored {
  /** The number of the hub's own last event, or 0 if there is none. */
  lastNotice: number;
  /** The newest row of the audit log. No other transaction may add one at the same time. */
  lastAudit: AuditHead;
  /** The ids of the runs in the update whose plan is already stored. */
  runs: ReadonlySet<string>;
}
