/** This file reads the fleet's timeline, and writes it for people. */

import { type TimelineEntry, type TimelineView, timelineView } from "../../../shared/contract/api/timeline.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { formatTime } from "../../../shared/texts/time-text.ts";
import { lengthText } from "../../../shared/texts/timeline-text.ts";
import { HubClient } from "../../hub-client.ts";
import { type Cell, formatDetails, type Terminal } from "../../output/table.ts";

/** The status names at most this many incidents of the last day, which are the largest ones. */
const STATUS_LINES = 3;
const NAMED_SITES = 2;

type Range = Partial<Record<"since" | "until", string | undefined>>;

export function readTimeline(hub: HubClient, query: Range & { kind?: "incident" }): Promise<TimelineView> {
  return hub.get(timelineView, "/api/v1/timeline", query);
}

/** A hub without its database has no timeline, but must still show its status. */
export async function incidentsIfAny(hub: HubClient, range: Range): Promise<TimelineEntry[]> {
  try {
    return namedEntries(await readTimeline(hub, { ...range, kind: "incident" }));
  } catch (error) {
    if (error instanceof AppError) return [];
    throw error;
  }
}

function namedEntries({ entries, names }: TimelineView): TimelineEntry[] {
  return entries.map(({ sites, ...entry }) => ({
    ...entry,
    sites: sites && { ...sites, first: sites.first.map((id) => ownValue(names, id) ?? id) },
  }));
}

export function entryText(entry: TimelineEntry, now: number): string {
  const { title, detail, sites } = entry;
  const length = lengthText(entry, now);
  const names = sites && listFirst(sites.first, NAMED_SITES, sites.count);
  return [`${title}${length && ` (${length})`}`, detail, names].filter(Boolean).join("; ");
}

function rowOf(entry: TimelineEntry, now: number): Cell[] {
  const [text, { at, severity }] = [entryText(entry, now), entry];
  const tone = severity === "error" ? "bad" : severity === "warning" ? "warn" : null;
  return [`  ${formatTime(at, now)}`, tone === null ? text : { text, tone }];
}

export function timelineLines(view: TimelineView, terminal: Terminal | undefined): string[] {
  const [entries, now] = [namedEntries(view), Date.parse(view.now)];
  const block = (title: string, some: readonly TimelineEntry[]): string[] =>
    some.length === 0
      ? [`${title}: nothing`]
      : [
          `${title}:`,
          ...formatDetails(
            some.map((entry) => rowOf(entry, now)),
            terminal,
          ),
        ];
  const [past, coming] = [entries.filter(({ at }) => at <= view.now), entries.filter(({ at }) => at > view.now)];
  return [
    ...(view.since > view.now ? [] : block(`Since ${formatTime(view.since, now)}`, past)),
    ...(view.until > view.now ? block(`Coming until ${formatTime(view.until, now)}, at the earliest`, coming) : []),
  ];
}

/** The rest of the status already has the open incidents, and what comes next. */
export function briefTimeline(
  entries: readonly TimelineEntry[],
  now: number,
  terminal: Terminal | undefined,
): string[] {
  const ended = entries
    .filter(({ until }) => until !== null)
    .toSorted((a, b) => (b.sites?.count ?? 0) - (a.sites?.count ?? 0));
  const shown = new Set(ended.slice(0, STATUS_LINES));
  if (shown.size === 0) return [];
  const rows = entries.filter((entry) => shown.has(entry)).map((entry) => rowOf({ ...entry, sites: undefined }, now));
  return ["Ended in the last day (for more: `skerry fleet events --timeline`):", ...formatDetails(rows, terminal)];
}
