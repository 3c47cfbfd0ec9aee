/** The wall clock may be wrong, so it is never stored. */
export interface TrustedTime {
  /**
   * The wall clock if it is synchronised, and otherwise the latest time that has certainly passed,
   * in ms since 1970.
   */
  now: number;
  synced: boolean;
}

/** A clock that is before `minimumTime` is wrong, even if the host says that it is synchronised. */
export function trustedTime(host: { now: number; synced: boolean }, minimumTime: number): TrustedTime {
  const synced = host.synced && host.now >= minimumTime;
  return { now: synced ? host.now : minimumTime, synced };
}

/**
 * Raises the minimum time to the creation times (RFC 3339) of verified documents. That happens only
 * while the clock is synchronised, and never beyond the clock's time, so that a wrong clock cannot
 * push the minimum into the future.
 */
export function minimumTimeAfter(minimumTime: number, createdAt: readonly string[], time: TrustedTime): number {
  if (!time.synced) return minimumTime;
  const passed = createdAt.map((text) => Date.parse(text)).filter((at) => at <= time.now);
  return Math.max(minimumTime, ...passed);
}
