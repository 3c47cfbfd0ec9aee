import { formatDuration, formatExactDuration } from "../format-duration.ts";
import { formatMinute } from "./labels.ts";

/**
 * The hub sends instants as data, because it does not know where a person reads them. The page and
 * `skerry` write them with these functions.
 */

/**
 * This is the reader's current time in ms, and times are then written in the zone of this machine.
 * It is null for a text that is read elsewhere or later, such as an alert, which gets times in UTC.
 */
export type ReaderNow = number | null;

const DAY_MS = 86_400_000;
const MONTHS = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
const NEAR_DAYS: Readonly<Record<number, string>> = { [-1]: "yesterday", 1: "tomorrow" };

/** For a column, or after "since": `23:40`, `yesterday 21:31` or `2 Jan 08:00`. */
export function formatTime(at: string, now: ReaderNow): string {
  if (now === null) return formatMinute(at);
  const { day, time } = dayAndTime(at, now);
  return day === null ? time : `${day.text} ${time}`;
}

/** For a sentence: `at 23:40`, `tomorrow at 23:30` or `on 2 Jan at 08:00`. */
export function atTime(at: string, now: ReaderNow): string {
  if (now === null) return `at ${formatMinute(at)}`;
  const { day, time } = dayAndTime(at, now);
  return day === null ? `at ${time}` : `${day.isDate ? "on " : ""}${day.text} at ${time}`;
}

const SENTENCE_TIME =
  /(?<!\S)(at|[Ff]rom|since|until|heard|shows|includes) (\d{4}-\d\d-\d\d)(?:T(\d\d:\d\d):\d\dZ| (\d\d:\d\d) UTC)/g;

/** The finished sentences of the API have their times in UTC. This gives them the reader's zone. */
export function withLocalTimes(text: string, now: ReaderNow): string {
  if (now === null) return text;
  return text.replace(SENTENCE_TIME, (_, word: string, day: string, ofTimestamp?: string, ofMinute?: string) => {
    const at = `${day}T${ofTimestamp ?? ofMinute}:00Z`;
    return word === "at" ? atTime(at, now) : `${word} ${formatTime(at, now)}`;
  });
}

/** Says that the hub has deleted a part of a list. `what` is a plural such as `events`. */
export function incompleteText(what: string, completeSince: string, now: ReaderNow): string {
  return `The ${what} are complete only since ${formatTime(completeSince, now)}, because the hub has deleted older ones`;
}

/** For a log, whose lines are compared and searched: `2026-12-30 21:31:05`. */
export function formatLogTime(at: string): string {
  return wallClock(Date.parse(at)).toISOString().slice(0, 19).replace("T", " ");
}

/** For example: `8 min of 2 h`. The first duration is rounded down, and the second is exact. */
export function formatProgress(seconds: number, of: number): string {
  return `${formatDuration(seconds)} of ${formatExactDuration(of)}`;
}

/** `day` is null for today. The year is left out for a date that is less than half a year away. */
function dayAndTime(at: string, now: number) {
  const [local, today] = [wallClock(Date.parse(at)), wallClock(now)];
  const time = local.toISOString().slice(11, 16);
  const days = Math.floor(local.getTime() / DAY_MS) - Math.floor(today.getTime() / DAY_MS);
  if (days === 0) return { day: null, time };
  const year = Math.abs(days) < 180 ? "" : ` ${local.getUTCFullYear()}`;
  const near = NEAR_DAYS[days];
  const date = `${local.getUTCDate()} ${MONTHS[local.getUTCMonth()]}${year}`;
  return { day: { text: near ?? date, isDate: near === undefined }, time };
}

/** Returns a date whose UTC fields are those of a clock in this machine's zone. */
function wallClock(at: number): Date {
  return new Date(at - new Date(at).getTimezoneOffset() * 60_000);
}
