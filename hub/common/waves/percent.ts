/** Percentages of sites, in whole numbers: `0.29 * 100` is less than 29 in floating point. */

/** Percentages have up to three decimals. */
const WHOLE = 100_000;

/** The least number of sites that is at least this share. */
export function minCount(percentage: string, of: number): number {
  return Math.ceil((parts(percentage) * of) / WHOLE);
}

/** Whether `count` is more than this share. */
export function exceeds(count: number, percentage: string, of: number): boolean {
  return count * WHOLE > parts(percentage) * of;
}

function parts(percentage: string): number {
  return Math.round(Number(percentage.slice(0, -1)) * 1000);
}
