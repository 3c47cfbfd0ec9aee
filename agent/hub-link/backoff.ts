import { backoffMs } from "../../shared/backoff.ts";

export interface ReconnectDelays {
  /** The first attempts of all sites are spread over this time. */
  firstSpreadMs: number;
  /** The longest delay before the second attempt. It doubles with each further attempt. */
  baseMs: number;
  /** No delay is longer than this. */
  maxMs: number;
}

/**
 * Returns the delay in ms before an attempt, using exponential backoff with full jitter. The first
 * attempt is 0, and `random` is between 0 and 1.
 */
export function nextDelay(attempt: number, random: number, { firstSpreadMs, baseMs, maxMs }: ReconnectDelays): number {
  if (attempt === 0) return Math.floor(random * firstSpreadMs);
  return Math.floor(backoffMs({ firstMs: baseMs, maxMs, jitter: "full" }, attempt - 1, random));
}

/** A standby takes over within two minutes, and a site then needs one more round to find it. */
export const TAKEOVER_MS = 135_000;
/** During that time, a site tries all its routes at least this often. */
export const TAKEOVER_ROUND_MS = 10_000;

/**
 * Returns the longest delay in ms while a standby may be taking over. Only the first route of a
 * round waits long, so more routes hardly make a round longer. A fleet with a wider `firstSpreadMs`
 * reaches the new leader as slowly as it would reach a restarted hub.
 */
export function takeoverDelay(beginsRound: boolean, random: number, delays: ReconnectDelays): number {
  if (!beginsRound) return Math.floor(random * delays.baseMs);
  const roundMs = Math.max(delays.firstSpreadMs, TAKEOVER_ROUND_MS);
  return Math.floor(backoffMs({ firstMs: roundMs, maxMs: roundMs, jitter: "half" }, 0, random));
}
