import type { EventView } from "../../shared/api/fleet.ts";
import { AppError } from "../../shared/errors.ts";
import type { HubClient } from "../hub-client.ts";

interface Wanted {
  /** Selects only this site's events. An empty name stands for the hub itself. */
  site?: string | undefined;
  /** The hub sends only the events between these times, but an older hub may send more. */
  since?: string | undefined;
  until?: string | undefined;
  isNew(event: EventView): boolean;
  /** Is called if the hub has deleted some of the wanted events. */
  onIncomplete?: (completeSince: string) => void;
}

/** Returns the events oldest first. */
export async function readEvents(
  hub: HubClient,
  { site, since, until, isNew, onIncomplete }: Wanted,
): Promise<EventView[]> {
  const found: EventView[] = [];
  try {
    for (let before: number | undefined; ; ) {
      const { events, next, completeSince } = await hub.events({ site, since, until, before });
      const news = events.filter(isNew);
      found.push(...news);
      if (next === null && completeSince !== undefined) onIncomplete?.(completeSince);
      if (news.length < events.length || next === null) return found.toReversed();
      before = next;
    }
  } catch (error) {
    // Older hubs do not know the parameters `since` and `until`.
    if (since === undefined || !(error instanceof AppError) || error.code !== "usage") throw error;
    return readEvents(hub, { site, isNew });
  }
}
