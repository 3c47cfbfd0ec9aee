import type { EventKind, NewEvent } from "../../shared/contract/messages/event.ts";

/** The outbox keeps at most this many events that have never been sent. */
export const MAX_PENDING = 1_000;
const MIN_DROPPED = 100;
/**
 * Events of these kinds are dropped first, because they can occur without end, or will occur again.
 */
const DROPPED_FIRST: ReadonlySet<EventKind> = new Set(["refused", "source", "drift", "crashed", "disk"]);
/**
 * This text must not change, because existing databases contain it and `eventCount` recognises it.
 */
const DROPPED_MESSAGE = " older events were dropped: no hub had confirmed them, and no more than a thousand wait";

export interface PendingEvent {
  id: number;
  event: NewEvent;
}

/**
 * Returns the events to drop and the event that replaces them, or null below the limit. `pending`
 * must be sorted, oldest first.
 */
export function limitOutbox(
  pending: readonly PendingEvent[],
): { drop: readonly number[]; replacement: NewEvent } | null {
  const newest = pending.at(-1);
  if (newest === undefined || pending.length <= MAX_PENDING) return null;
  const unimportant = pending.filter(({ event }) => DROPPED_FIRST.has(event.kind));
  const others = pending.filter(({ event }) => !DROPPED_FIRST.has(event.kind));
  const dropped = [...unimportant, ...others].slice(0, Math.max(MIN_DROPPED, pending.length + 1 - MAX_PENDING));
  const count = dropped.reduce((sum, { event }) => sum + eventCount(event), 0);
  const { at } = newest.event;
  const replacement: NewEvent = { at, kind: "refused", code: "storage", words: `${count}${DROPPED_MESSAGE}` };
  return { drop: dropped.map(({ id }) => id), replacement };
}

/** An event that replaced others counts for all of them. */
function eventCount({ words = "" }: NewEvent): number {
  return words.endsWith(DROPPED_MESSAGE) ? Number.parseInt(words, 10) : 1;
}
