/**
 * NATs and proxies cut connections that are idle for too long. These rules find the longest
 * interval between pings that the site's network allows, up to the interval that the site wants.
 */

export interface IdleLimit {
  /** The network is taken to allow this interval. */
  seconds: number;
  /** The time of the wall clock, in ms, at which a longer interval failed, or 0 if none has. */
  testedAt: number;
}

export interface KeepaliveState {
  limit: IdleLimit | null;
  /** Says for how many seconds each of the last two connections had been idle when it ended. */
  cuts: readonly number[];
}

export type KeepaliveEvent =
  | { kind: "connected" }
  | { kind: "attempt-failed" }
  /** The connection still worked after a whole interval without traffic. */
  | { kind: "survived"; idleSeconds: number }
  | { kind: "lost"; idleSeconds: number };

/** Most networks allow this interval, because proxies usually wait for a minute. */
export const USUAL_SECONDS = 45;
/** The steps lie just below the timeouts that people configure, so few attempts find the best. */
const STEPS = [13, 18, 28, USUAL_SECONDS, 55, 110, 170, 280, 570, 870, 1740, 3480];
/** A timeout ends each connection after the same idle time, give or take this much. */
const TOLERANCE_SECONDS = 3;
/** A test that fails costs a new connection, which is as much traffic as a hundred pings. */
const TEST_EVERY_MS = 86_400_000;

/**
 * Returns how long the connection may be idle next. Once a day, that is one step above the limit.
 */
export function nextInterval({ limit }: KeepaliveState, wantedSeconds: number, now: number): number {
  if (limit === null) return wantedSeconds;
  // The comparison is absolute because the clock may have gone back.
  const isTestDue = limit.testedAt === 0 || Math.abs(now - limit.testedAt) >= TEST_EVERY_MS;
  const seconds = isTestDue ? STEPS.find((step) => step > limit.seconds) : limit.seconds;
  return Math.min(wantedSeconds, seconds ?? wantedSeconds);
}

export function learn(state: KeepaliveState, event: KeepaliveEvent, now: number): KeepaliveState {
  const { limit, cuts } = state;
  switch (event.kind) {
    case "attempt-failed":
      // A NAT lets the next connection through at once, so the line or the hub was down.
      return { limit, cuts: [] };
    case "survived":
      if (limit === null || event.idleSeconds <= limit.seconds) return { limit, cuts: [] };
      return { limit: { seconds: event.idleSeconds, testedAt: 0 }, cuts: [] };
    case "lost":
      if (limit !== null && event.idleSeconds > limit.seconds) return { limit: { ...limit, testedAt: now }, cuts: [] };
      return { limit, cuts: [...cuts, event.idleSeconds].slice(-2) };
    case "connected": {
      const lower = limitBelow(cuts, now);
      return lower === null ? state : { limit: lower, cuts: [] };
    }
  }
}

function limitBelow([first, second]: readonly number[], now: number): IdleLimit | null {
  if (first === undefined || second === undefined || Math.abs(first - second) > TOLERANCE_SECONDS) return null;
  const seconds = STEPS.findLast((step) => step < Math.min(first, second));
  if (seconds === undefined) return null;
  // Each step down would leave the site unreachable for two long intervals, so it climbs from
  // below.
  return seconds > USUAL_SECONDS ? { seconds: USUAL_SECONDS, testedAt: 0 } : { seconds, testedAt: now };
}
