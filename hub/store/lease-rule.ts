import type { ProcessIdentity } from "../../shared/process/process-identity.ts";

/**
 * The lease lets only one hub write to a store. Time only decides who may take the lease. A write
 * is valid if its epoch is the current epoch.
 */
export interface Lease {
  epoch: number;
  holder: string;
  /** The boot id of the machine on which the holder runs. */
  boot: string;
  until: number;
  ms: number;
}

/** Identifies the process that asks for the lease. */
export interface LeaseRequest {
  machine: ProcessIdentity;
  holder: string;
  /** Takes the lease even from a running hub. */
  isForced?: boolean;
}

/** A lease ends when it expires, or when its process is known to have ended. */
export function isLeaseTaken(
  { holder, boot, until, ms, now }: Lease & { now: number },
  request: LeaseRequest,
): boolean {
  const { machine } = request;
  if (request.isForced === true) return false;
  // Another machine may have a process with the same name.
  if (boot === machine.boot && (holder === request.holder || machine.isGone(holder))) return false;
  const left = until - now;
  // If more than the lease's full duration is left, the clock was set back.
  return left > 0 && left <= ms;
}
