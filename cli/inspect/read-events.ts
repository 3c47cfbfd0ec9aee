import type { EventView } from "../../hub/common/contract/fleet.ts";
import { AppError } from "../../shared/errors.ts";
import type { HubClient } from "../hub-client.ts";

interface Wanted {
  /** Selects only this site's events. An empty name stands for the hub itself. */
  site?: string | undefined;
  /** The hub sends only the events since this time. */
  since?: string | undefined;
  isNew(event: EventView): boolean;
}

/** Returns the events oldest first. */
export async function readEvents(hub: HubClient, { site, since, isNew }: Wanted): Promise<EventView[]> {
  const found: EventView[] = [];
  try {
    for (let before: number | undefined; ; ) {
      const { events, next } = await hub.events({ site, since, before });
      const news = events.filter(isNew);
      found.push(...news);
      if (news.length < events.length || next === null) return found.toReversed();
      before = next;
    }
  } catch (error) {
    // A hub of version 0.1.0 does not know the parameter `since`.
    if (since === undefined || !(error instanceof AppError) || error.code !== "usage") throw error;
    return readEvents(hub, { site, isNew });
  }
}
