/**
 * The table `origin` names the server process and the database in which a hub last confirmed the
 * content. A copy carries that row along, and so differs from it. The queries need no privileges
 * and no session state, so they also work through a connection pooler.
 */
import type { PostgresQuery } from "./postgres-connection.ts";
import { isAway } from "./retry-while-away.ts";

export const ORIGIN_TABLE = `CREATE TABLE IF NOT EXISTS origin (
  started TEXT PRIMARY KEY, timeline TEXT NOT NULL, database OID NOT NULL, written XID NOT NULL
)`;

export interface Origin {
  /** This is the start time of the server, which identifies its process. */
  started: string;
  timeline: string;
}

export interface OriginChange extends Origin {
  /**
   * `first` means that no hub has confirmed the content yet. A server that starts on a copy of the
   * data folder counts as `restarted`, because SQL cannot tell it from one that has crashed.
   */
  kind: "first" | "restarted" | "replaced";
}

const STARTED = "extract(epoch FROM pg_postmaster_start_time())::text";
const DATABASE = "(SELECT oid FROM pg_database WHERE datname = current_database())";
/** A row that comes from a dump was written by another transaction than the one that it names. */
const COMPARE = `SELECT here.started, origin.timeline, origin.started = here.started AS "isSameProcess",
    origin.database = ${DATABASE} AND origin.written = origin.xmin AS "isOriginal"
  FROM (SELECT ${STARTED} AS started) AS here LEFT JOIN origin ON true`;

/** Returns null if nothing has changed. Do not call this inside a transaction. */
export async function readOriginChange(query: PostgresQuery): Promise<OriginChange | null> {
  type Row = { started: string; timeline: string | null; isSameProcess: boolean; isOriginal: boolean };
  const [row] = (await query<Row>(COMPARE)) as [Row];
  if (row.isSameProcess && row.isOriginal) return null;
  const origin = { started: row.started, timeline: await readTimeline(query) };
  if (row.timeline === null) return { ...origin, kind: "first" };
  const isSameTimeline = origin.timeline !== "" && origin.timeline === row.timeline;
  return { ...origin, kind: row.isOriginal && isSameTimeline ? "restarted" : "replaced" };
}

/** The caller's transaction must have locked the lease. */
export async function writeOrigin(query: PostgresQuery, { started, timeline }: Origin): Promise<void> {
  await forgetOrigin(query);
  await query(`INSERT INTO origin VALUES (?, ?, ${DATABASE}, '0')`, started, timeline);
  await query("UPDATE origin SET written = xmin");
}

export async function forgetOrigin(query: PostgresQuery): Promise<void> {
  await query("DELETE FROM origin");
}

/**
 * A promotion and a point-in-time recovery each begin a new timeline. The result is empty on a
 * replica, and on a hosted service that hides its write-ahead log.
 */
async function readTimeline(query: PostgresQuery): Promise<string> {
  try {
    const [row] = await query<{ id: string }>("SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8) AS id");
    return row?.id ?? "";
  } catch (error) {
    if (isAway(error)) throw error;
    return "";
  }
}
