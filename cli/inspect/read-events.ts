import type { EventView } from "../../shared/contract/api/fleet.ts";
import type { HubClient } from "../hub-client.ts";

interface Wanted {
  /** Selects only this site's events. An empty name stands for the hub itself. */
  site?: string | undefined;
  /** The hub sends only the events between these times. */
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
  for (let before: number | undefined; ;) {
    const { events, next, completeSince } = await hub.events({ site, since, until, before });
    const news = events.filter(isNew);
    found.push(...news);
    if (next === null && completeSince !== undefined) onIncomplete?.(completeSince);
    if (news.length < events.length || next === null) return found.toReversed();
    before = next;
  }
}
