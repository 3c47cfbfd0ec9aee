import type { EventView } from "../../../shared/contract/api/fleet.ts";
import type { EventPage } from "../../../shared/contract/api/pages.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { eventKindText } from "../../../shared/texts/labels.ts";
import { versionsAndRemovals } from "../bundles/known-versions.ts";
import { eventsInPeriod } from "../fleet/events-in-period.ts";
import { eventView } from "../fleet/fleet-view.ts";
import type { HubPort } from "../snapshot.ts";
import { containsWords, searchWords } from "./search-words.ts";

const ROWS = 100;
const EVENTS_PER_READ = 1000;
/** Reading this many events takes about a second. The page says so if its period has more. */
const MAX_EVENTS = 100_000;
const PHRASES = (["reverted", "reverting"] as const).map(eventKindText);

/** `hours` selects the last hours, and so moves on while a page is open. */
type EventSelection = Partial<Record<"site" | "find" | "kind" | "hours" | "since" | "until" | "before", string>>;

/** Counts the matching events of the whole period by kind, and returns one page of them. */
export async function eventPage(hub: HubPort, query: EventSelection): Promise<EventPage> {
  const { site, kind, find = "" } = query;
  const snapshot = hub.read();
  const [from, until] = [query.since, query.until].map((time) => Date.parse(time ?? "") || undefined);
  const hours = Number(query.hours);
  const since = hours > 0 ? snapshot.now - hours * 3_600_000 : from;
  const before = Number(query.before) || undefined;
  const known = versionsAndRemovals(snapshot);
  const matches = eventFilter(
    find,
    new Map(snapshot.members.map((each) => [each.id, each.description?.displayName ?? ""])),
  );
  // Without a period or a filter, people only want the newest events.
  const isPlain = since === undefined && kind === undefined && find === "";
  const period = { site, since, until, before: since === undefined ? before : undefined };
  const page: EventPage = { events: [], next: null, counts: {} };
  let [read, oldest] = [0, undefined as EventView | undefined];
  for await (const rows of eventsInPeriod(hub, period, EVENTS_PER_READ)) {
    if (rows.length > 0 && read >= (isPlain ? EVENTS_PER_READ : MAX_EVENTS)) {
      page.countedSince = oldest?.storedAt;
      page.next ??= since === undefined ? (oldest?.row ?? null) : null;
      break;
    }
    read += rows.length;
    for (const row of rows) {
      oldest = eventView(row, known);
      if (!matches(oldest)) continue;
      page.counts[oldest.kind] = (page.counts[oldest.kind] ?? 0) + 1;
      if ((kind ?? oldest.kind) !== oldest.kind || row.row >= (before ?? Number.POSITIVE_INFINITY)) continue;
      if (page.events.length < ROWS) page.events.push(oldest);
      else page.next = page.events.at(-1)?.row ?? null;
    }
  }
  const complete = await hub.eventsCompleteSince(site);
  const isCut = complete !== null && page.countedSince === undefined && (since ?? 0) < complete;
  return isCut ? { ...page, completeSince: formatTimestamp(complete) } : page;
}

/** `names` maps the ids of sites to their display names. */
function eventFilter(search: string, names: ReadonlyMap<string, string>): (event: EventView) => boolean {
  const { name, words } = searchWords(search, [...names.values()], PHRASES);
  if (name === null && words.length === 0) return () => true;
  return ({ site, kind, bundle, version, code, object, words: message, who }) => {
    const siteName = names.get(site)?.toLowerCase() ?? "";
    const text = [site, siteName, eventKindText(kind), bundle, version, code, object, message, who]
      .join("\n")
      .toLowerCase();
    return (
      (name === null || containsWords(siteName, name)) && words.every((word) => containsWords(text, word.toLowerCase()))
    );
  };
}
