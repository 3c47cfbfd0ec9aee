/** The gates, the rules for crashes and the search for common traits share these tests. */

/**
 * Returns the chance that at least `count` of `of` sites have trouble, if each has it with `share`.
 */
export function binomialTail(count: number, of: number, share: number): number {
  // The exact value is near one half or above, which no caller needs.
  if (count <= of * share) return 1;
  const first = logChoose(of, count) + count * Math.log(share) + (of - count) * Math.log1p(-share);
  return Math.exp(logOfTail(first, count, of, (hits) => ((of - hits) / (hits + 1)) * (share / (1 - share))));
}

/**
 * This is Fisher's exact test. It returns the chance that at least `count` of the troubled sites
 * are in the first group, if both groups are alike.
 */
export function fisherTail(count: number, of: number, others: number, ofOthers: number): number {
  return Math.exp(logFisherTail(count, of, others, ofOthers));
}

/** In a large fleet, the chance itself can be too small for a number. */
export function logFisherTail(count: number, of: number, others: number, ofOthers: number): number {
  if (count * ofOthers <= others * of) return 0;
  const troubled = count + others;
  const first = logChoose(of, count) + logChoose(ofOthers, others) - logChoose(of + ofOthers, troubled);
  const step = (hits: number): number =>
    ((of - hits) * (troubled - hits)) / ((hits + 1) * (ofOthers - troubled + hits + 1));
  return logOfTail(first, count, Math.min(of, troubled), step);
}

/** `step` gives the ratio of the next term to the term for `hits`. */
function logOfTail(logOfFirst: number, from: number, to: number, step: (hits: number) => number): number {
  let [sum, term] = [0, 1];
  for (let hits = from; hits <= to && term > sum * Number.EPSILON; hits += 1) {
    sum += term;
    term *= step(hits);
  }
  return logOfFirst + Math.log(sum);
}

function logChoose(of: number, count: number): number {
  let sum = 0;
  for (let index = 0; index < Math.min(count, of - count); index += 1) sum += Math.log((of - index) / (index + 1));
  return sum;
}
