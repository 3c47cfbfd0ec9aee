import type { EventKind, NewEvent } from "../../shared/contract/messages/event.ts";

/** The outbox keeps at most this many events that have never been sent. */
export const MAX_PENDING = 1_000;
const MIN_DROPPED = 100;
/**
 * Events of these kinds are dropped first, because they can occur without end, or will occur again.
 */
const DROPPED_FIRST: ReadonlySet<EventKind> = new Set(["refused", "source", "drift", "crashed", "disk"]);

/** An event that replaces others says in `dropped` how many. Only the outbox has this field. */
export type StoredEvent = NewEvent & { dropped?: number };

export interface PendingEvent {
  id: number;
  event: StoredEvent;
}

/**
 * Returns the events to drop and the event that replaces them, or null below the limit. `pending`
 * must be sorted, oldest first.
 */
export function limitOutbox(
  pending: readonly PendingEvent[],
): { drop: readonly number[]; replacement: StoredEvent } | null {
  const newest = pending.at(-1);
  if (newest === undefined || pending.length <= MAX_PENDING) return null;
  const unimportant = pending.filter(({ event }) => DROPPED_FIRST.has(event.kind));
  const others = pending.filter(({ event }) => !DROPPED_FIRST.has(event.kind));
  const dropped = [...unimportant, ...others].slice(0, Math.max(MIN_DROPPED, pending.length + 1 - MAX_PENDING));
  const count = dropped.reduce((sum, { event }) => sum + (event.dropped ?? 1), 0);
  const { at } = newest.event;
  const words = `${count} older events were dropped: no hub had confirmed them, and no more than a thousand wait`;
  const replacement: StoredEvent = { at, kind: "refused", code: "storage", words, dropped: count };
  return { drop: dropped.map(({ id }) => id), replacement };
}
