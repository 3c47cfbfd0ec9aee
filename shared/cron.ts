/** A parsed schedule in the syntax of Vixie cron. See crontab(5). */
export interface Cron {
  minutes: readonly number[];
  hours: readonly number[];
  months: ReadonlySet<number>;
  matchesDay(dayOfMonth: number, dayOfWeek: number): boolean;
}

interface Field {
  fieldName: string;
  min: number;
  max: number;
  /** The first name stands for `min`. */
  names: readonly string[];
}

const MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
/** Sunday is both 0 and 7. */
const DAYS = ["sun", "mon", "tue", "wed", "thu", "fri", "sat", "sun"];
const FIELDS: readonly Field[] = [
  { fieldName: "minute", min: 0, max: 59, names: [] },
  { fieldName: "hour", min: 0, max: 23, names: [] },
  { fieldName: "day of month", min: 1, max: 31, names: [] },
  { fieldName: "month", min: 1, max: 12, names: MONTHS },
  { fieldName: "day of week", min: 0, max: 7, names: DAYS },
];
const ALIASES: Readonly<Record<string, string>> = {
  "@yearly": "0 0 1 1 *",
  "@annually": "0 0 1 1 *",
  "@monthly": "0 0 1 * *",
  "@weekly": "0 0 * * 0",
  "@daily": "0 0 * * *",
  "@midnight": "0 0 * * *",
  "@hourly": "0 * * * *",
};

/** Returns an error message if the text is not a valid schedule. */
export function parseCron(text: string): Cron | string {
  const line = text.trim().toLowerCase();
  const fieldTexts = (ALIASES[line] ?? line).split(/\s+/);
  if (fieldTexts.length !== 5) return `must have five fields, not ${fieldTexts.length}`;
  const sets: number[][] = [];
  for (const [index, field] of FIELDS.entries()) {
    const values = parseField(fieldTexts[index] ?? "", field);
    if (values === null) return describeField(field);
    sets.push(values);
  }
  const [minutes = [], hours = [], days = [], months = [], weekdays = []] = sets;
  const onDay = new Set(days);
  const onWeekday = new Set(weekdays.map((day) => day % 7));
  // As in Vixie cron, if both the day of the month and the day of the week are restricted, a date
  // has to match only one of them.
  const either = !fieldTexts[2]?.startsWith("*") && !fieldTexts[4]?.startsWith("*");
  return {
    minutes,
    hours,
    months: new Set(months),
    matchesDay: (day, weekday) =>
      either ? onDay.has(day) || onWeekday.has(weekday) : onDay.has(day) && onWeekday.has(weekday),
  };
}

function describeField({ fieldName, min, max, names }: Field): string {
  const named = names.length === 0 ? "" : `, names such as ${names[0]}`;
  return `${fieldName}: use numbers from ${min} to ${max}${named}, ranges, lists or steps`;
}

/** Returns the field's values in ascending order, or null if the text is not valid. */
function parseField(text: string, { min, max, names }: Field): number[] | null {
  const values = new Set<number>();
  for (const part of text.split(",")) {
    const match = /^(?:\*|(\d{1,2}|[a-z]{3})(?:-(\d{1,2}|[a-z]{3}))?)(?:\/(\d{1,2}))?$/.exec(part);
    if (match === null) return null;
    const [, first, last, step] = match;
    const from = first === undefined ? min : numberOf(first, min + names.indexOf(first));
    const end = first !== undefined && step === undefined ? from : max;
    const to = last === undefined ? end : numberOf(last, min + names.lastIndexOf(last));
    const by = step === undefined ? 1 : Number(step);
    if (from < min || to > max || from > to || by < 1) return null;
    for (let value = from; value <= to; value += by) values.add(value);
  }
  return [...values].toSorted((a, b) => a - b);
}

function numberOf(word: string, named: number): number {
  return /^\d/.test(word) ? Number(word) : named;
}

const DAY_MS = 86_400_000;
const MAX_CLOCK_CHANGE_MS = 3 * 3_600_000;

/**
 * Returns the last time, at or before `now`, at which the schedule was due in a time zone, or null
 * if that was more than `lookBackMs` ago. A time in an hour that the clocks skip is due at the end
 * of that hour. A time that occurs twice is due the first time.
 */
export function lastOccurrence(cron: Cron, zone: string, now: number, lookBackMs: number): number | null {
  const clock = zoneClock(zone);
  const here = clock.local(now);
  const today = Math.floor(here / DAY_MS) * DAY_MS;
  // A local date can start up to a day before or after the same date in UTC.
  for (let day = today; day >= today - lookBackMs - 2 * DAY_MS; day -= DAY_MS) {
    if (!isDueOn(cron, day)) continue;
    for (const hour of cron.hours.toReversed()) {
      for (const minute of cron.minutes.toReversed()) {
        const toLocal = day + hour * 3_600_000 + minute * 60_000;
        // No clock change is larger than this margin, so times outside the margin can be ruled out
        // without the slow conversion.
        if (toLocal > here + MAX_CLOCK_CHANGE_MS) continue;
        if (toLocal < here - lookBackMs - MAX_CLOCK_CHANGE_MS) return null;
        const due = clock.toInstant(toLocal);
        if (due <= now) return now - due <= lookBackMs ? due : null;
      }
    }
  }
  return null;
}

/** Two leap days can be eight years apart. */
const LOOK_AHEAD_MS = 8 * 366 * DAY_MS;

/**
 * Returns the first time after `now` at which the schedule is due in a time zone, or null for a
 * date such as 30 February. Clock changes are treated as in `lastOccurrence`.
 */
export function nextOccurrence(cron: Cron, zone: string, now: number): number | null {
  const clock = zoneClock(zone);
  const here = clock.local(now);
  const times = cron.hours.flatMap((hour) => cron.minutes.map((minute) => hour * 3_600_000 + minute * 60_000));
  for (let day = Math.floor(here / DAY_MS) * DAY_MS; day <= here + LOOK_AHEAD_MS; day += DAY_MS) {
    if (!isDueOn(cron, day)) continue;
    const next = times.find((time) => day + time > here && clock.toInstant(day + time) > now);
    if (next !== undefined) return clock.toInstant(day + next);
  }
  return null;
}

function isDueOn(cron: Cron, day: number): boolean {
  const date = new Date(day);
  return cron.months.has(date.getUTCMonth() + 1) && cron.matchesDay(date.getUTCDate(), date.getUTCDay());
}

/**
 * Converts between instants and local times. A local time is the number that `Date.UTC` returns for
 * the date and time on the local clock.
 */
interface ZoneClock {
  local(at: number): number;
  toInstant(local: number): number;
}

function zoneClock(zone: string): ZoneClock {
  const format = dateFormat(zone);
  const local = (at: number) => {
    const part = Object.fromEntries(format.formatToParts(at).map(({ type, value }) => [type, Number(value)]));
    const { year = 0, month = 1, day = 1, hour = 0, minute = 0, second = 0 } = part;
    return Date.UTC(year, month - 1, day, hour, minute, second) + (at % 1000);
  };
  const offset = (at: number) => local(at) - at;
  return {
    local,
    toInstant: (wanted) => {
      // If the clocks change near the wanted time, these are the offsets before and after the
      // change.
      const [before, after] = [offset(wanted - DAY_MS), offset(wanted + DAY_MS)];
      const fitting = [wanted - before, wanted - after].filter((at) => local(at) === wanted);
      if (fitting.length > 0) return Math.min(...fitting);
      return endOfSkippedHour(wanted - after, wanted - before, offset);
    },
  };
}

/** Finds the time at which the clocks go forward, to the second. */
function endOfSkippedHour(from: number, to: number, offset: (at: number) => number): number {
  let [low, high] = [from, to];
  const before = offset(low);
  while (high - low > 1000) {
    const middle = Math.floor((low + high) / 2000) * 1000;
    if (offset(middle) === before) low = middle;
    else high = middle;
  }
  return high;
}

export function isTimeZone(zone: string): boolean {
  try {
    dateFormat(zone);
    return true;
  } catch {
    return false;
  }
}

/** Matches `BST`, `GB` and `EST5EDT`. Names such as `Cuba` mean what they say. */
const ABBREVIATION = /^(?!UTC$)[a-z]{2,3}(?:\d[a-z]*)?$/i;

/** An abbreviation can mean an unexpected zone. For example, `BST` stands for Bangladesh. */
export function abbreviationWarning(zone: string, place: string, example = "Europe/London"): string | null {
  if (!ABBREVIATION.test(zone)) return null;
  const { timeZone } = dateFormat(zone).resolvedOptions();
  // `EST5EDT` is a zone of its own, so it means what it says.
  if (timeZone === zone.toUpperCase()) return null;
  return `the time zone ${zone} in ${place} is an abbreviation, which stands for ${timeZone}. Write the full name of the zone that you mean, such as ${example}`;
}

/** Formats are cached because they are slow to create, and there are few time zones. */
const formats = new Map<string, Intl.DateTimeFormat>();

function dateFormat(timeZone: string): Intl.DateTimeFormat {
  const known = formats.get(timeZone);
  if (known !== undefined) return known;
  const format = new Intl.DateTimeFormat("en-US", {
    timeZone,
    hourCycle: "h23",
    year: "numeric",
    month: "numeric",
    day: "numeric",
    hour: "numeric",
    minute: "numeric",
    second: "numeric",
  });
  formats.set(timeZone, format);
  return format;
}
