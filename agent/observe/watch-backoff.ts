import { type Backoff, backoffMs } from "../../shared/backoff.ts";

const REOPEN: Backoff = { firstMs: 250, maxMs: 30_000, jitter: "half" };

/**
 * Returns the delay before a watch is reopened. There is none after a watch that worked. After
 * failures, it grows exponentially, and half of it is random. After a Retry-After, which is in
 * seconds, the watches of all kinds are spread over one more second.
 */
export function watchDelayMs(attempts: number, retryAfter: number | undefined, random: number): number {
  const jittered = attempts === 0 ? 0 : backoffMs(REOPEN, attempts, random);
  return retryAfter === undefined ? jittered : Math.max(jittered, retryAfter * 1000 + random * 1000);
}

/** Compares resource versions as decimal numbers of any length (Kubernetes, KEP-5504). */
export function isOlder(a: string, b: string): boolean {
  return a.length === b.length ? a < b : a.length < b.length;
}
