/** The list of events and their counts are separate answers, because counting takes much longer. */

import type { EventView } from "../../../shared/contract/api/fleet.ts";
import type { EventCounts, EventPage } from "../../../shared/contract/api/pages.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { codeText } from "../../../shared/texts/code-text.ts";
import { eventKindText, eventText } from "../../../shared/texts/labels.ts";
import { namesIn, withSiteNames } from "../../../shared/texts/site-words.ts";
import type { StoredEvent } from "../../store/store.ts";
import { versionsAndRemovals } from "../bundles/known-versions.ts";
import { type EventPeriod, eventsInPeriod } from "../fleet/events-in-period.ts";
import { eventView } from "../fleet/fleet-view.ts";
import type { HubPort, Snapshot } from "../snapshot.ts";
import { rowFilter } from "./search-words.ts";

const ROWS = 100;
const EVENTS_PER_READ = 1000;
/** Reading this many events takes about a second. The page says so if its period has more. */
const MAX_EVENTS = 100_000;
const PHRASES = (["reverted", "reverting"] as const).map(eventKindText);

/** `hours` selects the last hours, and so moves on while a page is open. */
type EventSelection = Partial<Record<"site" | "find" | "kind" | "hours" | "since" | "until" | "before", string>>;

/** Returns one page of the matching events, the newest first. */
export async function eventPage(hub: HubPort, query: EventSelection): Promise<EventPage> {
  const snapshot = hub.read();
  const found: StoredEvent[] = [];
  const period = { ...periodOf(query, snapshot.now), before: Number(query.before) || undefined };
  const stoppedAt = await searchEvents(hub, snapshot, query, period, (rows) => {
    found.push(...rows.filter(({ event }) => (query.kind ?? event.kind) === event.kind));
    return found.length > ROWS ? "enough" : "more";
  });
  const known = versionsAndRemovals(snapshot);
  const events = found.slice(0, ROWS).map((row) => eventView(row, known));
  if (found.length > ROWS) return { events, next: events.at(-1)?.row ?? null };
  if (stoppedAt === undefined) return { events, next: null };
  return { events, next: stoppedAt.row, searchedSince: formatTimestamp(stoppedAt.at) };
}

/** Counts the matching events of the whole period by kind. */
export async function eventCounts(hub: HubPort, query: EventSelection): Promise<EventCounts> {
  const snapshot = hub.read();
  const period = periodOf(query, snapshot.now);
  const counts: EventCounts["counts"] = {};
  const stoppedAt = await searchEvents(hub, snapshot, query, period, (rows) => {
    for (const { event } of rows) counts[event.kind] = (counts[event.kind] ?? 0) + 1;
    return "more";
  });
  if (stoppedAt !== undefined) return { counts, countedSince: formatTimestamp(stoppedAt.at) };
  const complete = await hub.eventsCompleteSince(query.site);
  const isCut = complete !== null && (period.since ?? 0) < complete;
  return isCut ? { counts, completeSince: formatTimestamp(complete) } : { counts };
}

function periodOf(query: EventSelection, now: number): EventPeriod {
  const [since, until] = [query.since, query.until].map((time) => Date.parse(time ?? "") || undefined);
  const hours = Number(query.hours);
  return { since: hours > 0 ? now - hours * 3_600_000 : since, until };
}

/** Returns the last event that it has read if it had to stop, and the period has further events. */
async function searchEvents(
  hub: HubPort,
  snapshot: Snapshot,
  query: EventSelection,
  period: EventPeriod,
  onMatches: (rows: StoredEvent[]) => "more" | "enough",
): Promise<StoredEvent | undefined> {
  const matches = eventFilter(query, snapshot);
  const source = query.site === undefined ? hub : eventsOfSiteAndHub(hub, query.site);
  let read = 0;
  let last: StoredEvent | undefined;
  for await (const rows of eventsInPeriod(source, period, EVENTS_PER_READ)) {
    if (rows.length > 0 && read >= MAX_EVENTS) return last;
    read += rows.length;
    last = rows.at(-1) ?? last;
    if (onMatches(rows.filter(matches)) === "enough") break;
  }
  return undefined;
}

/** The hub's own events say who has held, retried or skipped a site. */
function eventsOfSiteAndHub(hub: HubPort, site: string): Pick<HubPort, "events"> {
  return {
    events: async (query) => {
      const rows = [...(await hub.events({ ...query, site })), ...(await hub.events({ ...query, site: "" }))];
      return rows.toSorted((a, b) => b.row - a.row).slice(0, query.limit);
    },
  };
}

function eventFilter({ site, find = "" }: EventSelection, snapshot: Snapshot): (row: StoredEvent) => boolean {
  const known = versionsAndRemovals(snapshot);
  const names = new Map(snapshot.members.map(({ id, description }) => [id, description?.displayName || id]));
  const hasWords = rowFilter(find, [...names.values()], PHRASES);
  const isAboutSite = (row: StoredEvent): boolean =>
    site === undefined ||
    row.site === site ||
    Object.hasOwn(
      namesIn(row.event.words ?? "", (word) => word),
      site,
    );
  return (row) => isAboutSite(row) && (hasWords === null || hasWords(textOf(eventView(row, known), names)));
}

/** Returns what the row of an event shows, with both the ids and the names of its sites. */
function textOf(event: EventView, names: ReadonlyMap<string, string>): string {
  const { site, kind, bundle, version, digest, code, object, who } = event;
  const message = eventText(event) ?? (code === null ? "" : codeText(code));
  const source = site === "" ? ["hub", withSiteNames(message, names)] : [site, names.get(site)];
  return [...source, eventKindText(kind), bundle, version ?? digest, object, message, code, who].join(" ");
}
