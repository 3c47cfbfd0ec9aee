/**
 * Computes percentages of sites with integers, because in floating point `0.29 * 100` is less than
 * 29.
 */

/** Percentages have up to three decimals. */
const WHOLE = 100_000;

/** Returns the smallest number of sites that reaches this percentage. */
export function minCount(percentage: string, of: number): number {
  return Math.ceil((parts(percentage) * of) / WHOLE);
}

/** Returns how many of the reachable sites a gate must count. No gate passes without any site. */
export function quorumSize(percentage: string, reachable: number): number {
  return Math.max(1, minCount(percentage, reachable));
}

/** Whether `count` is more than this percentage of `of`. */
export function exceeds(count: number, percentage: string, of: number): boolean {
  return count * WHOLE > parts(percentage) * of;
}

/**
 * So many of these sites may be unhealthy for reasons of their own: a tenth of them, or one. If
 * more are unhealthy, they probably have a common cause.
 */
export function tolerableUnhealthy(sites: number): number {
  return Math.max(1, Math.floor(sites / 10));
}

function parts(percentage: string): number {
  return Math.round(Number(percentage.slice(0, -1)) * 1000);
}
