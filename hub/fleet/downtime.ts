/**
 * One function measures the downtime of sites with a version, of sites without it, and of earlier
 * days.
 */
import { timeInGaps } from "./gaps.ts";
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
  const first = firstDayBefore(exposedAt, period);
  const days = Array.from({ length: HISTORY_DAYS }, (_, index) => first + index);
  return { ...period, days: days.filter((day) => wasWatched(period, day)) };
}

/** `spans` are the site's trouble of one kind. */
export function measureDowntime(site: Site, spans: readonly Span[], hours: Hours): Downtime {
  const knownDays = knownDaysOf(site, hours);
  const days: number[] = [];
  let daysWithTrouble = 0;
  // This runs for each site of the fleet, so it builds only one list.
  for (const day of hours.days) {
    if (day > knownDays) break;
    const amount = addUp(spans, hours, day);
    days.push(amount);
    if (amount > 0) daysWithTrouble += 1;
  }
  const amount = addUp(spans, hours);
  const hasHabit = daysWithTrouble > 0 && 2 * daysWithTrouble >= days.length;
  if (!hasHabit) return { usual: 0, unusual: amount, past: days };

  const sorted = days.toSorted((a, b) => a - b);
  const usual = sorted[days.length >> 1] as number;
  // An earlier day is measured against the median of the other days, as the period is. Otherwise a
  // history of one or two days could never show unusual downtime.
  const usualOnOtherDays = days.length === 1 ? 0 : (sorted[(days.length - 1) >> 1] as number);
  return {
    usual,
    unusual: Math.max(0, amount - usual),
    past: days.map((each) => Math.max(0, each - usualOnOtherDays)),
  };
}

/**
 * A site that got the version later than a wave, or still lacks it, has newer days of history than
 * the wave's `hours` name. Returns up to `limit` of these days.
 */
export function gatheredDays(site: Site, hours: Hours, exposedAt: number, limit: number): number[] {
  const lastDay = Math.min(knownDaysOf(site, hours), (hours.days[0] ?? Number.POSITIVE_INFINITY) - 1);
  const days: number[] = [];
  for (let day = firstDayBefore(exposedAt, hours); day <= lastDay && days.length < limit; day += 1)
    if (wasWatched(hours, day)) days.push(day);
  return days;
}

/** Returns the downtime in the period, or in the same hours so many days earlier. */
export function addUp(spans: readonly Span[], period: Period, daysEarlier = 0): number {
  const shift = daysEarlier * DAY_MS;
  let sum = 0;
  for (let index = indexFrom(spans, period.from - shift); index < spans.length; index += 1) {
    const span = spans[index] as Span;
    if (span[0] > period.until - shift) break;
    if (!isWithin(span, period, shift)) continue;
    const [since, ms] = span;
    const end = Math.min(since + ms, period.until - shift);
    sum += period.unit === "breaks" ? 1 : end - since - timeInGaps(period.gaps, since, end);
  }
  return sum;
}

export function isWithin(span: Span, { from, until, windowMs }: Period, shift = 0): boolean {
  const since = span[0] + shift;
  return since >= from && since <= until && since + span[1] > until - windowMs;
}

/** Finds the first span that began at this time or later. A site can have hundreds of spans. */
function indexFrom(spans: readonly Span[], time: number): number {
  let low = 0;
  let high = spans.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((spans[middle] as Span)[0] < time) low = middle + 1;
    else high = middle;
  }
  return low;
}

function firstDayBefore(exposedAt: number, { until }: Period): number {
  return Math.max(1, Math.ceil((until - exposedAt) / DAY_MS));
}

/** Says for how many days before the period the site's record reaches back. */
function knownDaysOf({ trouble }: Site, period: Period): number {
  return (startOf(period) - (trouble?.since ?? Number.POSITIVE_INFINITY)) / DAY_MS;
}

function wasWatched(period: Period, daysEarlier: number): boolean {
  const { until, gaps } = period;
  const start = startOf(period);
  const shift = daysEarlier * DAY_MS;
  return 2 * timeInGaps(gaps, start - shift, until - shift) <= until - start;
}

function startOf({ from, until, windowMs }: Period): number {
  return Math.max(from, until - windowMs);
}
