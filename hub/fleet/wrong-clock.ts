/** Says that the sites agree with each other about the time, and not with the hub. */
export interface WrongClock {
  /** The hub's clock is ahead of the sites by this many ms, or behind if this is negative. */
  aheadMs: number;
  /** `sites` of the `of` online sites differ from the hub by about that much. */
  sites: number;
  of: number;
}

export const MIN_WITNESSES = 3;
/** A site's clock counts as different beyond this limit. */
export const WRONG_BY_MS = 15 * 60_000;
/** Two clocks within this limit agree. A report can take minutes on a slow link. */
export const SAME_WITHIN_MS = 5 * 60_000;

/**
 * The hub suspects its own clock if at least three online sites, and nine in ten of them, differ
 * from it by about the same amount, and by more than 15 minutes. `aheadMs` has one entry for each
 * online site.
 */
export function wrongClockOf(aheadMs: readonly number[]): WrongClock | null {
  const different = aheadMs.filter((ms) => Math.abs(ms) > WRONG_BY_MS).toSorted((a, b) => a - b);
  // If nine in ten agree, the median is one of them.
  const median = different[Math.floor(different.length / 2)] ?? 0;
  const sites = different.filter((ms) => Math.abs(ms - median) <= SAME_WITHIN_MS).length;
  const of = aheadMs.length;
  return sites >= MIN_WITNESSES && sites * 10 >= of * 9 ? { aheadMs: median, sites, of } : null;
}
