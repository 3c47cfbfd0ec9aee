import { backoffMs } from "../../shared/backoff.ts";
import type { ErrorCode } from "../../shared/errors.ts";

export interface SourceHealth {
  state: "well" | "unreachable" | "set-aside";
  /** The number of consecutive failures. */
  failures: number;
  /** A monotonic time in ms. */
  retryAt: number;
  /** This is true if the server has asked for the delay with `Retry-After`. */
  isRequested?: true;
}

/** The status of a source as it is shown to people. `state` is the result of the last attempt. */
export interface SourceStatus {
  address: string;
  state: SourceHealth["state"];
  /** When the last attempt ended, or null if there has been none since the agent started. */
  askedAt?: string | null;
  /** Why the last attempt failed. */
  problem?: string;
}

export const HEALTHY: SourceHealth = { state: "well", failures: 0, retryAt: 0 };

const FIRST_RETRY_MS = 1_000;
/** This delay is longer, because nobody repairs wrong content within seconds. */
const FIRST_QUARANTINE_MS = 10_000;
/** The longest delay, as a multiple of the poll interval. */
const MAX_RETRY_POLLS = 16;

/**
 * Returns true for errors that the source itself causes. All other errors may come from the
 * network.
 */
export function isBadContent(code: ErrorCode): boolean {
  return code === "digest" || code === "malformed" || code === "too-large";
}

/**
 * The delay doubles with each failure. Half of it is random, so that the sites of a fleet do not
 * retry together. It is added to `waitMs`, which is the wait that the server has asked for.
 */
export function afterFailure(
  before: SourceHealth,
  {
    code,
    now,
    random,
    pollMs,
    waitMs = 0,
  }: { code: ErrorCode; now: number; random: number; pollMs: number; waitMs?: number },
): SourceHealth {
  const failures = before.failures + 1;
  const first = isBadContent(code) ? FIRST_QUARANTINE_MS : FIRST_RETRY_MS;
  const longest = Math.max(first, MAX_RETRY_POLLS * pollMs);
  const delay = backoffMs({ firstMs: first, maxMs: longest, jitter: "half" }, failures - 1, random);
  return {
    state: isBadContent(code) ? "set-aside" : "unreachable",
    failures,
    retryAt: now + waitMs + delay,
    ...(waitMs > 0 && { isRequested: true }),
  };
}

/**
 * An unreachable source is retried at once. A source keeps its delay if it is quarantined for wrong
 * content, or has asked for the delay.
 */
export function resetBackoff(before: SourceHealth): SourceHealth {
  return before.state === "unreachable" && before.isRequested !== true
    ? { ...before, retryAt: 0, failures: 0 }
    : before;
}
