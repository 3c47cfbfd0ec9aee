import type { HoldRequest, MaintenanceHold } from "../../store/store.ts";

/**
 * A maintenance hold postpones new versions. Its time is measured by the monotonic clock while the
 * agent runs, so that a wrong wall clock can neither extend nor end it.
 */

/**
 * Returns the hold as it is `passedMs` later, with the current requests. Returns null if there are
 * no requests.
 */
export function updateHold(
  before: MaintenanceHold | null,
  requests: readonly HoldRequest[],
  passedMs: number,
): MaintenanceHold | null {
  if (requests.length === 0) return null;
  const asks = requests.map((request) => {
    const known = before?.asks.find(({ by, id }) => by === request.by && id === request.id);
    return { ...request, spentMs: known === undefined ? 0 : known.spentMs + passedMs };
  });
  const isContinued = before !== null && remainingMs(before, Number.POSITIVE_INFINITY) > 0;
  return { spentMs: isContinued ? before.spentMs + passedMs : 0, asks, told: before?.told ?? false };
}

/** Returns how much longer the hold postpones a version that allows a hold of `maxMs`, or 0. */
export function remainingMs(hold: MaintenanceHold | null, maxMs: number): number {
  if (hold === null) return 0;
  const requested = hold.asks.map(({ forMs, spentMs }) =>
    forMs === null ? Number.POSITIVE_INFINITY : forMs - spentMs,
  );
  return Math.max(0, Math.min(maxMs - hold.spentMs, Math.max(...requested)));
}

/**
 * Counts time before it has passed, so that a hold also ends for an agent that is killed again and
 * again.
 */
export function countAhead({ spentMs, asks, ...rest }: MaintenanceHold, aheadMs: number): MaintenanceHold {
  return {
    ...rest,
    spentMs: spentMs + aheadMs,
    asks: asks.map((request) => ({ ...request, spentMs: request.spentMs + aheadMs })),
  };
}

/** Returns the requests whose own time is not over. */
export function currentRequests({ asks }: MaintenanceHold): MaintenanceHold["asks"] {
  return asks.filter(({ forMs, spentMs }) => forMs === null || spentMs < forMs);
}

/** A report allows no longer text. */
const MAX_MESSAGE_LENGTH = 200;

/** Lists the reasons of the current requests, and where each request comes from. */
export function holdMessage(hold: MaintenanceHold): string {
  const reasons = currentRequests(hold).map(
    ({ by, reason }) => `${reason === "" ? "no reason given" : reason} (${by})`,
  );
  return reasons.join("; ").slice(0, MAX_MESSAGE_LENGTH).toWellFormed();
}
