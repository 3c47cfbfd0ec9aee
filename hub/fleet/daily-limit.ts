import type { Site } from "./site.ts";

/**
 * The limit applies separately to events and to connection changes. It is twice the size of an
 * agent's full outbox.
 */
export const DAILY_LIMIT = 2_000;
const DAY_MS = 86_400_000;

export interface Counted {
  site: Site;
  /** Says how many of the rows may be stored. */
  allowed: number;
}

/**
 * Counts new rows of a site's history against the daily limit. All sites share the hub's disk, and
 * a site that sends endlessly would fill it.
 */
export function countRows(site: Site, of: "events" | "connections", rows: number, now: number): Counted {
  const day = Math.floor(now / DAY_MS);
  const today = site.today?.day === day ? site.today : { day, events: 0, connections: 0 };
  const allowed = Math.min(rows, DAILY_LIMIT - today[of]);
  return { site: { ...site, today: { ...today, [of]: today[of] + allowed } }, allowed };
}
