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
