/**
 * One function measures the downtime of sites with a version, of sites without it, and of earlier
 * days.
 */
import type { Site, Span } from "./site.ts";

const MINUTE_MS = 60_000;
const DAY_MS = 86_400_000;
export const HISTORY_DAYS = 7;

/** Trouble counts if it began after `from`, and had not ended `windowMs` before `until`. */
export interface Period {
  /** Downtime is either added up in ms, or counted in breaks. */
  unit: "ms" | "breaks";
  from: number;
  until: number;
  windowMs: number;
  /** The hub could not hear its sites at these times, so they are neither downtime nor history. */
  gaps: readonly Span[];
}

export interface Hours extends Period {
  /** The same hours are measured so many days earlier, too. */
  days: readonly number[];
}

export interface Downtime {
  /** This is the median of the earlier days that the site's record covers. */
  usual: number;
  /** This is the downtime in the period beyond what is usual. */
  unusual: number;
  /** Has the same figure for each of those earlier days. */
  past: readonly number[];
}

/**
 * Downtime is measured up to the end of this minute, so that time changes it only once a minute.
 */
export function endOfMinute(now: number): number {
  return (Math.floor(now / MINUTE_MS) + 1) * MINUTE_MS;
}

/** Adds the days of history, which end before the site got the version at `exposedAt`. */
export function withHistory(period: Period, exposedAt: number): Hours {
  const { until, gaps } = period;
  const [start, first] = [startOf(period), Math.max(1, Math.ceil((until - exposedAt) / DAY_MS))];
  const wasWatched = (day: number): boolean =>
    2 * overlap(gaps, start - day * DAY_MS, until - day * DAY_MS) <= until - start;
  return { ...period, days: Array.from({ length: HISTORY_DAYS }, (_, index) => first + index).filter(wasWatched) };
}

/** `spans` are the site's trouble of one kind. */
export function measureDowntime({ trouble }: Site, spans: readonly Span[], hours: Hours): Downtime {
  const knownDays = (startOf(hours) - (trouble?.since ?? Number.POSITIVE_INFINITY)) / DAY_MS;
  const days: number[] = [];
  let daysWithTrouble = 0;
  // This runs for each site of the fleet, so it builds only one list.
  for (const day of hours.days) {
    if (day > knownDays) break;
    const amount = addUp(spans, hours, day);
    days.push(amount);
    if (amount > 0) daysWithTrouble += 1;
  }
  const hasHabit = daysWithTrouble > 0 && 2 * daysWithTrouble >= days.length;
  const usual = hasHabit ? (days.toSorted((a, b) => a - b)[days.length >> 1] as number) : 0;
  const beyondUsual = (amount: number): number => Math.max(0, amount - usual);
  return { usual, unusual: beyondUsual(addUp(spans, hours)), past: hasHabit ? days.map(beyondUsual) : days };
}

/** Returns the downtime in the period, or in the same hours so many days earlier. */
export function addUp(spans: readonly Span[], period: Period, daysEarlier = 0): number {
  const shift = daysEarlier * DAY_MS;
  let sum = 0;
  for (const span of spans) {
    if (span[0] > period.until - shift) break;
    if (!isWithin(span, period, shift)) continue;
    const [since, ms] = span;
    const end = Math.min(since + ms, period.until - shift);
    sum += period.unit === "breaks" ? 1 : end - since - overlap(period.gaps, since, end);
  }
  return sum;
}

export function isWithin(span: Span, { from, until, windowMs }: Period, shift = 0): boolean {
  const since = span[0] + shift;
  return since >= from && since <= until && since + span[1] > until - windowMs;
}

function startOf({ from, until, windowMs }: Period): number {
  return Math.max(from, until - windowMs);
}

function overlap(gaps: readonly Span[], from: number, until: number): number {
  return gaps.reduce((sum, [since, ms]) => sum + Math.max(0, Math.min(until, since + ms) - Math.max(from, since)), 0);
}
