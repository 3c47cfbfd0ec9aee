import { AppError } from "../../shared/errors.ts";
import type { ProcessIdentity } from "../../shared/process/process-identity.ts";
import { refuseMoved } from "./moved.ts";
import type { Postgres, PostgresQuery } from "./postgres-connection.ts";

/**
 * The lease of a PostgreSQL store. Its hubs run on several machines, so they share the server's
 * clock. If that clock is changed, a hub takes over too early or too late, but the epoch still
 * fences off the old leader.
 */
export interface Lease {
  epoch: number;
  holder: string;
  /** The boot id of the machine on which the holder runs. */
  boot: string;
  until: number;
  ms: number;
  lastCommit: string;
  /** The current time on the server's clock. */
  now: number;
}

/** Identifies the process that asks for the lease. */
export interface PostgresLease {
  machine: ProcessIdentity;
  holder: string;
  /** Takes the lease even from a running hub. */
  isForced?: boolean;
}

export const SERVER_TIME = "floor(extract(epoch FROM clock_timestamp()) * 1000)::bigint";

export async function readLease(query: PostgresQuery, lock: "" | "FOR UPDATE" = ""): Promise<Lease> {
  const columns = `epoch, holder, boot, until, ms, last_commit AS "lastCommit"`;
  const [lease] = await query<Lease>(`SELECT ${columns}, ${SERVER_TIME} AS now FROM lease ${lock}`);
  if (lease === undefined) throw new AppError("internal", "the table `lease` is empty");
  return lease;
}

/** Throws `config` where the fleet was moved to another store. */
export async function readUsableLease(query: PostgresQuery, lock: "" | "FOR UPDATE" = ""): Promise<Lease> {
  const lease = await readLease(query, lock);
  refuseMoved(lease);
  return lease;
}

export function isLeaseTaken({ holder, boot, until, ms, now }: Lease, request: PostgresLease): boolean {
  const { machine } = request;
  if (request.isForced === true) return false;
  // Another machine may have a process with the same name.
  if (boot === machine.boot && (holder === request.holder || machine.isGone(holder))) return false;
  const left = until - now;
  // If more than the lease's full duration is left, the clock was set back.
  return left > 0 && left <= ms;
}

/** Throws `busy` while a hub is the leader. */
export function refuseLeader(lease: Lease, request: PostgresLease): void {
  if (isLeaseTaken(lease, request)) throw new AppError("busy", "a hub uses this database", { fix: "stop it first" });
}

export function fencedError({ epoch }: Pick<Lease, "epoch">): AppError {
  return new AppError("fenced", `another hub took over the store: epoch ${epoch}`);
}

/** Returns the new epoch and the id of the last commit, or null if another hub has the lease. */
export async function takePostgresLease(
  postgres: Postgres,
  request: PostgresLease & { ms: number },
): Promise<{ epoch: number; lastCommit: string } | null> {
  // This is checked before the transaction too, so that a standby hub writes nothing.
  if (isLeaseTaken(await readUsableLease(postgres.query), request)) return null;
  return postgres.transaction("lease.take", async (query) => {
    const { epoch, lastCommit, ...before } = await readUsableLease(query, "FOR UPDATE");
    if (isLeaseTaken({ epoch, lastCommit, ...before }, request)) return null;
    const { holder, machine, ms } = request;
    const sql = `UPDATE lease SET epoch = ?, holder = ?, boot = ?, until = ${SERVER_TIME} + ?, ms = ?`;
    await query(sql, epoch + 1, holder, machine.boot, ms, ms);
    return { epoch: epoch + 1, lastCommit };
  });
}
