import type { Clock } from "../ports.ts";

/**
 * Returns the result of `work`, or the result of `whenLate` after `ms`. Late work is not cancelled.
 */
export async function withTimeout<T>(
  work: Promise<T>,
  { clock, ms, whenLate }: { clock: Pick<Clock, "after">; ms: number; whenLate: () => T },
): Promise<T> {
  const late = Promise.withResolvers<void>();
  const cancelTimer = clock.after(ms, late.resolve);
  return Promise.race([work, late.promise.then(whenLate)]).finally(cancelTimer);
}
