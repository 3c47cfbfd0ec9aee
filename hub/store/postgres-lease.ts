import { AppError } from "../../shared/errors.ts";
import { isLeaseTaken, type Lease, type LeaseRequest } from "./lease-rule.ts";
import { refuseMoved } from "./moved.ts";
import type { Postgres, PostgresQuery } from "./postgres-connection.ts";

/**
 * The lease of a PostgreSQL store. Its hubs run on several machines, so they share the server's
 * clock. If that clock is changed, a hub takes over too early or too late, but the epoch still
 * fences off the old leader.
 */
export interface PostgresLease extends Lease {
  lastCommit: string;
  /** The current time on the server's clock. */
  now: number;
}

export const SERVER_TIME = "floor(extract(epoch FROM clock_timestamp()) * 1000)::bigint";

export async function readLease(query: PostgresQuery, lock: "" | "FOR UPDATE" = ""): Promise<PostgresLease> {
  const columns = `epoch, holder, boot, until, ms, last_commit AS "lastCommit"`;
  const [lease] = await query<PostgresLease>(`SELECT ${columns}, ${SERVER_TIME} AS now FROM lease ${lock}`);
  if (lease === undefined) throw new AppError("internal", "the table `lease` is empty");
  return lease;
}

/** Throws `config` where the fleet was moved to another store. */
export async function readUsableLease(query: PostgresQuery, lock: "" | "FOR UPDATE" = ""): Promise<PostgresLease> {
  const lease = await readLease(query, lock);
  refuseMoved(lease);
  return lease;
}

/** Throws `busy` while a hub is the leader. */
export function refuseLeader(lease: PostgresLease, request: LeaseRequest): void {
  if (isLeaseTaken(lease, request)) throw new AppError("busy", "a hub uses this database", { fix: "stop it first" });
}

export function fencedError({ epoch }: Pick<Lease, "epoch">): AppError {
  return new AppError("fenced", `another hub took over the store: epoch ${epoch}`);
}

/** Returns the new epoch and the id of the last commit, or null if another hub has the lease. */
export async function takePostgresLease(
  postgres: Postgres,
  request: LeaseRequest & { ms: number },
): Promise<{ epoch: number; lastCommit: string } | null> {
  // This is checked before the transaction too, so that a standby hub writes nothing.
  if (isLeaseTaken(await readUsableLease(postgres.query), request)) return null;
  return postgres.transaction("lease.take", async (query) => {
    const before = await readUsableLease(query, "FOR UPDATE");
    if (isLeaseTaken(before, request)) return null;
    const { epoch, lastCommit } = before;
    const { holder, machine, ms } = request;
    const sql = `UPDATE lease SET epoch = ?, holder = ?, boot = ?, until = ${SERVER_TIME} + ?, ms = ?`;
    await query(sql, epoch + 1, holder, machine.boot, ms, ms);
    return { epoch: epoch + 1, lastCommit };
  });
}
