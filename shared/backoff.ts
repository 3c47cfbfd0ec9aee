/** The settings of an exponential backoff. */
export interface Backoff {
  firstMs: number;
  maxMs: number;
  /**
   * The share of each delay that is random. `full` spreads a fleet best; `half` also keeps a
   * minimum delay.
   */
  jitter: keyof typeof RANDOM_SHARE;
}

const RANDOM_SHARE = { none: 0, half: 0.5, full: 1 } as const;
/** More doublings could overflow to Infinity, which would turn a first delay of 0 into `NaN`. */
const MOST_DOUBLINGS = 64;

/**
 * Returns the delay before a retry, in ms. `retries` is the number of earlier retries, and `random`
 * is a number from 0 to 1.
 */
export function backoffMs({ firstMs, maxMs, jitter }: Backoff, retries: number, random = 1): number {
  const ceiling = Math.min(maxMs, firstMs * 2 ** Math.min(retries, MOST_DOUBLINGS));
  const spread = ceiling * RANDOM_SHARE[jitter];
  return ceiling - spread + random * spread;
}
