import { describe, expect, it } from "vitest";
import { type Cron, isTimeZone, lastOccurrence, nextOccurrence, parseCron } from "../../shared/cron.ts";

const WEEK = 7 * 86_400_000;

function cron(text: string): Cron {
  const line = parseCron(text);
  if (typeof line === "string") throw new Error(line);
  return line;
}

function due(text: string, zone: string, now: string, within = WEEK): string | null {
  const time = lastOccurrence(cron(text), zone, Date.parse(now), within);
  return time === null ? null : new Date(time).toISOString().replace(".000Z", "Z");
}

describe("a cron line", () => {
  it.each([
    ["0 2 * *", "must have five fields, not 4"],
    ["60 2 * * *", "minute: use numbers from 0 to 59, ranges, lists or steps"],
    ["0 24 * * *", "hour: use numbers from 0 to 23, ranges, lists or steps"],
    ["0 2 0 * *", "day of month: use numbers from 1 to 31, ranges, lists or steps"],
    ["0 2 * SUN *", "month: use numbers from 1 to 12, names such as jan, ranges, lists or steps"],
    ["0 2 * * 5-1", "day of week: use numbers from 0 to 7, names such as sun, ranges, lists or steps"],
    ["0 2 * * SUNDAY", "day of week: use numbers from 0 to 7, names such as sun, ranges, lists or steps"],
    ["JAN 2 * * *", "minute: use numbers from 0 to 59, ranges, lists or steps"],
    ["@reboot", "must have five fields, not 1"],
    ["*/0 2 * * *", "minute: use numbers from 0 to 59, ranges, lists or steps"],
  ])("%s is refused", (text, words) => {
    expect(parseCron(text)).toBe(words);
  });

  it("has ranges, lists and steps", () => {
    const { minutes, hours, months } = cron("*/20 8-10,22 1-31/2 1,6 *");
    expect({ minutes, hours, months: [...months] }).toEqual({
      minutes: [0, 20, 40],
      hours: [8, 9, 10, 22],
      months: [1, 6],
    });
    expect(cron("5/20 * * * *").minutes).toEqual([5, 25, 45]);
  });

  it.each([
    ["0 2 * * SUN", "0 2 * * 0"],
    ["0 2 * jan,Dec Mon-FRI", "0 2 * 1,12 1-5"],
    ["0 2 * * sat-sun", "0 2 * * 6,0"],
    ["0 2 * * sun-tue", "0 2 * * 0-2"],
    ["0 2 * nov-dec *", "0 2 * 11,12 *"],
    ["@daily", "0 0 * * *"],
  ])("%s is %s", (named, numbered) => {
    const shown = ({ matchesDay, ...rest }: Cron) => {
      return { ...rest, days: Array.from({ length: 7 }, (_, day) => matchesDay(1, day)) };
    };
    expect(shown(cron(named))).toEqual(shown(cron(numbered)));
  });

  it("is due on either day, if both are restricted, and 7 is Sunday", () => {
    const either = cron("0 0 13 * 5");
    expect([either.matchesDay(13, 1), either.matchesDay(1, 5), either.matchesDay(1, 1)]).toEqual([true, true, false]);
    expect(cron("0 0 * * 7").matchesDay(9, 0)).toBe(true);
    expect(cron("0 0 13 * *").matchesDay(14, 5)).toBe(false);
  });
});

describe("the last time it was due", () => {
  it.each([
    ["0 2 * * *", "UTC", "2026-03-03T02:00:00Z", "2026-03-03T02:00:00Z"],
    ["0 2 * * *", "UTC", "2026-03-03T01:59:59Z", "2026-03-02T02:00:00Z"],
    ["0 2 * * *", "Europe/Berlin", "2026-03-03T12:00:00Z", "2026-03-03T01:00:00Z"],
    ["0 2 * * *", "Asia/Kolkata", "2026-03-03T12:00:00Z", "2026-03-02T20:30:00Z"],
    ["0 2 * * *", "Pacific/Auckland", "2026-07-01T13:59:59Z", "2026-06-30T14:00:00Z"],
    ["0 22 * * 6", "America/New_York", "2026-03-02T12:00:00Z", "2026-03-01T03:00:00Z"],
    ["30 23 31 12 *", "UTC", "2027-01-02T00:00:00Z", "2026-12-31T23:30:00Z"],
    // In Berlin, the clocks skip 02:00 to 03:00 on 29 March 2026, and repeat it on 25 October.
    ["30 2 * * *", "Europe/Berlin", "2026-03-29T00:59:59Z", "2026-03-28T01:30:00Z"],
    ["30 2 * * *", "Europe/Berlin", "2026-03-29T01:00:00Z", "2026-03-29T01:00:00Z"],
    ["30 2 * * *", "Europe/Berlin", "2026-03-30T06:00:00Z", "2026-03-30T00:30:00Z"],
    ["30 2 * * *", "Europe/Berlin", "2026-10-25T00:30:00Z", "2026-10-25T00:30:00Z"],
    ["30 2 * * *", "Europe/Berlin", "2026-10-25T01:30:00Z", "2026-10-25T00:30:00Z"],
    ["30 2 * * *", "Europe/Berlin", "2026-10-26T01:30:00Z", "2026-10-26T01:30:00Z"],
    // In New York, they skip it on 8 March 2026. On Lord Howe Island, they change by half an hour.
    ["15 2 * * *", "America/New_York", "2026-03-08T07:00:00Z", "2026-03-08T07:00:00Z"],
    ["15 2 * * *", "Australia/Lord_Howe", "2026-10-03T15:30:00Z", "2026-10-03T15:30:00Z"],
  ])("%s in %s at %s is %s", (text, zone, now, expected) => {
    expect(due(text, zone, now)).toBe(expected);
  });

  it("is null beyond the look-back time", () => {
    expect(due("0 2 1 1 *", "UTC", "2026-03-03T02:00:00Z")).toBeNull();
    expect(due("0 2 * * *", "UTC", "2026-03-03T05:00:01Z", 3 * 3_600_000)).toBeNull();
    expect(due("0 2 30 2 *", "UTC", "2026-03-03T05:00:00Z")).toBeNull();
  });
});

it("recognises time zones", () => {
  expect([isTimeZone("Europe/Berlin"), isTimeZone("UTC"), isTimeZone("Europe/Atlantis"), isTimeZone("")]).toEqual([
    true,
    true,
    false,
    false,
  ]);
});

it.each([
  ["later on the same day", "0 22 * * *", "2026-11-02T08:00:00Z", "2026-11-02T21:00:00Z"],
  ["never at this very moment", "0 22 * * *", "2026-11-02T21:00:00Z", "2026-11-03T21:00:00Z"],
  ["on the next matching weekday", "0 0 * * sun", "2026-11-02T08:00:00Z", "2026-11-07T23:00:00Z"],
  ["at the end of a skipped hour", "30 2 * * *", "2027-03-28T00:00:00Z", "2027-03-28T01:00:00Z"],
  ["only once in a repeated hour", "30 2 * * *", "2026-10-25T01:10:00Z", "2026-10-26T01:30:00Z"],
  ["on the next leap day", "0 12 29 2 *", "2026-11-02T08:00:00Z", "2028-02-29T11:00:00Z"],
  ["never on a date that does not exist", "0 0 30 2 *", "2026-11-02T08:00:00Z", null],
])("a schedule in Berlin is next due %s", (_title, text, now, next) => {
  expect(nextOccurrence(cron(text), "Europe/Berlin", Date.parse(now))).toBe(next && Date.parse(next));
});
