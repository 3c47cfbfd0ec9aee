import * as z from "zod/mini";
import { eventList } from "../../../shared/contract/api/fleet.ts";
import { formatTimestamp, siteId, timestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { StoredEvent } from "../../store/store.ts";
import { versionsAndRemovals } from "../../views/bundles/known-versions.ts";
import { eventsInPeriod } from "../../views/fleet/events-in-period.ts";
import { eventView } from "../../views/fleet/fleet-view.ts";
import type { HubPort } from "../../views/snapshot.ts";
import { type ApiRoute, positiveNumber, readRoute } from "../api-route.ts";

const EVENTS_PER_READ = 1000;

const eventQuery = z.strictObject({
  /** An empty value selects only the events of the hub itself. */
  site: z.optional(z.union([siteId, z.literal("")], "must be a site id, or empty for the hub itself")),
  /** Selects only the events that the hub has stored since this time. */
  since: z.optional(timestamp),
  /** Selects only the events that the hub has stored before this time. */
  until: z.optional(timestamp),
  /** Selects only the events that this person caused. */
  who: z.optional(z.string().check(z.minLength(1), z.maxLength(200))),
  /** This is `next` from the previous page. */
  before: z.optional(positiveNumber(Number.MAX_SAFE_INTEGER)),
  limit: z._default(positiveNumber(1000), 100),
});

const LIST = readRoute({
  name: "listEvents",
  path: "/api/v1/events",
  summary: "Events of sites and of the hub, the newest first",
  query: eventQuery,
  answer: eventList,
  hasEtag: true,
  handle: async ({ seen: { hub }, query }) => {
    const { events, next } = await findEvents(hub, query);
    const known = versionsAndRemovals(hub.read());
    const complete = await hub.eventsCompleteSince(query.site ?? (query.who === undefined ? undefined : ""));
    const reached = next === null ? Date.parse(query.since ?? "1970") : (events.at(-1)?.at ?? 0);
    const cut = complete !== null && reached < complete && { completeSince: formatTimestamp(complete) };
    return { events: events.map((row) => eventView(row, known)), next, ...cut };
  },
});

export const EVENT_ROUTES: readonly ApiRoute[] = [LIST];

type EventQuery = z.output<typeof eventQuery>;

/** Keeps reading until the page is full, because few of the events may match. */
async function findEvents(
  hub: Pick<HubPort, "events">,
  // Only the hub's own events name a person, so a search by person skips the sites' many events.
  { who, site = who === undefined ? undefined : "", since, until, before, limit }: EventQuery,
): Promise<{ events: StoredEvent[]; next: number | null }> {
  const period = { site, before, since: since ? Date.parse(since) : 0, until: until ? Date.parse(until) : undefined };
  const events: StoredEvent[] = [];
  // One further event shows that there is a next page.
  for await (const rows of eventsInPeriod(hub, period, who === undefined ? limit + 1 : EVENTS_PER_READ)) {
    events.push(...rows.filter(({ event }) => who === undefined || event.who === who));
    if (events.length > limit) return { events: events.slice(0, limit), next: events[limit - 1]?.row ?? null };
  }
  return { events, next: null };
}
