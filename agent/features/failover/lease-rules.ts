/**
 * These rules decide when an agent may act at a site with several nodes. All times are in ms on the
 * agent's own monotonic clock, so the clocks of different machines are never compared.
 */

export const RENEW_MS = 10_000;
/** An agent may act for this long after it sent its last successful write of the Lease. */
export const VALID_MS = 40_000;
/**
 * Another agent may acquire a Lease that has not changed for this long. The time exceeds `VALID_MS`
 * to allow for clock drift and for requests in flight.
 */
export const ACQUIRE_AFTER_MS = 50_000;
/** An agent writes this holder when it releases the Lease after it has stopped. */
export const RELEASED = "";

/** Both fields are null if the Lease does not exist. */
export interface LeaseRecord {
  holder: string | null;
  version: string | null;
}

/** `since` is the time when this agent first read this version of the Lease. */
export interface ObservedLease extends LeaseRecord {
  since: number;
}

export function observeLease(last: ObservedLease | null, record: LeaseRecord, now: number): ObservedLease {
  return last?.version === record.version ? last : { ...record, since: now };
}

/**
 * `own` names a data folder whose lock the caller holds, so an earlier agent with the same name has
 * ended. A missing Lease proves nothing, because its holder may not have noticed the deletion yet.
 */
export function mayAcquire(own: string, { holder, since }: ObservedLease, now: number): boolean {
  return holder === own || holder === RELEASED || now - since >= ACQUIRE_AFTER_MS;
}

/**
 * `sentAt` must be taken before the request is sent, because other agents count from the moment
 * that it arrives.
 */
export function validUntil(sentAt: number): number {
  return sentAt + VALID_MS;
}

export function holderName(node: string, folderId: string): string {
  return `${node}/${folderId}`;
}

export function nodeOf(holder: string): string {
  return holder.split("/", 1).join();
}
