import { setImmediate } from "node:timers/promises";
import type { StoredEvent } from "../../store/store.ts";
import type { HubPort } from "../snapshot.ts";

/** `since` and `until` are times in ms at which the hub has stored events. `before` is a row. */
export interface EventPeriod {
  site?: string | undefined;
  since?: number | undefined;
  until?: number | undefined;
  before?: number | undefined;
}

type Events = Pick<HubPort, "events">;

/** Yields the events of a period in pages of up to `size`, newest first. */
export async function* eventsInPeriod(hub: Events, period: EventPeriod, size: number): AsyncGenerator<StoredEvent[]> {
  const { site, since = 0, until = Number.POSITIVE_INFINITY } = period;
  const read = (before: number, limit: number) => hub.events({ before, limit, ...(site !== undefined && { site }) });
  let before = await rowAfter(until, period.before ?? Number.MAX_SAFE_INTEGER, read);
  for (;;) {
    const rows = await read(before, size);
    const recent = rows.filter(({ at }) => at >= since);
    yield recent.filter(({ at }) => at < until);
    if (recent.length < size) return;
    before = rows.at(-1)?.row ?? 0;
    // Yields to the event loop, because reading all events at once would block the hub.
    await setImmediate();
  }
}

/** Rows are numbered in the order of their times, so a binary search skips the newer events. */
async function rowAfter(
  until: number,
  before: number,
  read: (before: number, limit: number) => Promise<StoredEvent[]>,
): Promise<number> {
  if (until === Number.POSITIVE_INFINITY) return before;
  const [newest] = await read(before, 1);
  if (newest === undefined || newest.at < until) return before;
  let [low, high] = [0, newest.row];
  while (high - low > 1) {
    const middle = Math.ceil((low + high) / 2);
    const [event] = await read(middle + 1, 1);
    if (event === undefined || event.at < until) low = middle;
    else high = event.row;
  }
  return high;
}
