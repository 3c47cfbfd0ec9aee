import type { Database } from "../../shared/database/sqlite.ts";
import { AppError } from "../../shared/errors.ts";
import type { ProcessIdentity } from "../../shared/process/process-identity.ts";
import { isLeaseTaken, type Lease, type LeaseRequest } from "./lease-rule.ts";
import { refuseMoved } from "./moved.ts";

/** Returns the new epoch, or null if another process has the lease. */
export function takeLease(database: Database, request: LeaseRequest & { ms: number }): number | null {
  // This is checked before the transaction too, so that a standby hub writes nothing.
  if (isTaken(readUsableLease(database), request)) return null;
  return database.transaction("lease.take", () => {
    const before = readUsableLease(database);
    if (isTaken(before, request)) return null;
    const { machine, holder, ms } = request;
    const epoch = before.epoch + 1;
    const until = machine.now() + ms;
    const sql = "UPDATE lease SET epoch = ?, holder = ?, boot = ?, until = ?, ms = ?";
    database.run(sql, epoch, holder, machine.boot, until, ms);
    return epoch;
  });
}

export function renewLease(
  database: Database,
  { machine, epoch, ms }: { machine: ProcessIdentity; epoch: number; ms: number },
): void {
  database.transaction("lease.renew", () => {
    refuseFenced(database, epoch);
    database.run("UPDATE lease SET until = ?, ms = ?", machine.now() + ms, ms);
  });
}

export function releaseLease(database: Database, epoch: number): void {
  database.transaction("lease.release", () => {
    if (readLease(database).epoch === epoch) database.run("UPDATE lease SET until = 0");
  });
}

/** Throws `fenced` if another process has taken the lease in the meantime. */
export function refuseFenced(database: Database, epoch: number): void {
  const { epoch: current, holder } = readLease(database);
  if (current === epoch) return;
  throw new AppError("fenced", `another hub took over the store: epoch ${current}, process ${holder.split("@")[0]}`);
}

/**
 * All hubs of an SQLite store run on one machine, so they share its uptime as their clock, and a
 * reboot ends the lease.
 */
function isTaken(lease: Lease, request: LeaseRequest): boolean {
  const { machine } = request;
  return lease.boot === machine.boot && isLeaseTaken({ ...lease, now: machine.now() }, request);
}

/** Throws `config` where the fleet was moved to another store. */
export function readUsableLease(database: Database): Lease {
  const lease = readLease(database);
  refuseMoved(lease);
  return lease;
}

export function readLease({ get }: Database): Lease {
  const lease = get<Lease>("SELECT epoch, holder, boot, until, ms FROM lease");
  if (lease === undefined) throw new AppError("internal", "the table `lease` is empty");
  return lease;
}
