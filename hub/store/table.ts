import type { AuditHead } from "../common/audit/chain.ts";
import type { Batch, Person } from "./store.ts";

export type Value = string | number | Uint8Array | null;

/** A column's type in both databases. */
type ColumnType = "text" | "integer" | "bytes";

/** A table of the hub's store, for each database that can hold it. */
export interface Table<Column extends string = string> {
  columns: Readonly<Record<Column, ColumnType>>;
  /** These columns identify a row. */
  key: readonly Column[];
  /** These columns keep the value that they had first. */
  fixed?: readonly Column[];
  /**
   * Rows are added and never changed: a row whose key exists is skipped. The store numbers them in
   * a column `row`. It has the columns `site` and `at`.
   */
  log?: Retention;
  /** Read in the order in which the rows came. */
  byArrival?: true;
  changes(update: Update, stored: Stored): Changes<Column>;
}

/**
 * When a site gets a new row, it loses those that are older than `days`, apart from its `newest`
 * ones. So a silent site keeps its history, and a wrong clock cannot delete all of it.
 */
export interface Retention {
  days: number;
  newest: number;
}

/** Rows are written before others are deleted. */
export interface Changes<Column extends string = string> {
  rows?: readonly Readonly<Record<Column, Value>>[] | undefined;
  /** By column: rows with one of these values are deleted. */
  deleted?: { readonly [name in Column]?: readonly Value[] | undefined };
}

/** A batch, or the change of a person's token. */
export interface Update extends Batch {
  people?: readonly Person[];
  /** Names. */
  revokedPeople?: readonly string[];
}

/** What the new rows build on, read in the transaction that writes them. */
export interface Stored {
  /** The number of the last event of the hub itself; 0 where there is none. */
  lastNotice: number;
  /** The newest row of the audit log. No other transaction may add one at the same time. */
  lastAudit: AuditHead;
  /** Runs of the update whose plan is stored. */
  runs: ReadonlySet<string>;
}
