/**
 * When an agent may act at a site with several nodes. All times are of the agent's own monotonic
 * clock, in ms: no time of another machine is ever compared.
 */

export const RENEW_MS = 10_000;
/** An agent acts for this long after it sent its last successful write of the claim. */
export const VALID_MS = 40_000;
/** Longer, for clocks of different speed and for requests that are on their way. */
export const ACQUIRE_AFTER_MS = 50_000;
/** The holder of a claim that its agent gave up after it had stopped. */
export const RELEASED = "";

/** Both are null where the Lease does not exist. */
export interface LeaseRecord {
  holder: string | null;
  version: string | null;
}

/** `since`: when the first answer with this version arrived. */
export interface ObservedLease extends LeaseRecord {
  since: number;
}

export function observeLease(last: ObservedLease | null, record: LeaseRecord, now: number): ObservedLease {
  return last?.version === record.version ? last : { ...record, since: now };
}

/**
 * `own` names a data folder, and the caller has the lock of that folder. So an earlier agent with
 * this name has ended. A missing Lease proves nothing: its holder may not have noticed yet.
 */
export function mayAcquire(own: string, { holder, since }: ObservedLease, now: number): boolean {
  return holder === own || holder === RELEASED || now - since >= ACQUIRE_AFTER_MS;
}

/** `sentAt`: before the request left, because others count from the moment that it arrived. */
export function validUntil(sentAt: number): number {
  return sentAt + VALID_MS;
}

export function holderName(node: string, folderId: string): string {
  return `${node}/${folderId}`;
}

export function nodeOf(holder: string): string {
  return holder.split("/", 1).join();
}
