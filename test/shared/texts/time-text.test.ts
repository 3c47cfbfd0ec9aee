import { afterEach, expect, test, vi } from "vitest";
import { atTime, formatProgress, formatTime, withLocalTimes } from "../../../shared/texts/time-text.ts";

const NOW = Date.parse("2026-12-30T21:30:00Z");

afterEach(() => void vi.unstubAllEnvs());

test.each([
  ["UTC", "2026-12-30T23:40:00Z", "23:40", "at 23:40"],
  ["Europe/Berlin", "2026-12-30T23:40:00Z", "tomorrow 00:40", "tomorrow at 00:40"],
  ["Asia/Kolkata", "2026-12-30T18:00:00Z", "yesterday 23:30", "yesterday at 23:30"],
  ["America/New_York", "2027-01-02T13:00:00Z", "2 Jan 08:00", "on 2 Jan at 08:00"],
  ["Europe/Berlin", "2026-06-01T06:00:00Z", "1 Jun 2026 08:00", "on 1 Jun 2026 at 08:00"],
])("a reader in %s sees %s as %s", (zone, at, inColumn, inSentence) => {
  vi.stubEnv("TZ", zone);
  expect([formatTime(at, NOW), atTime(at, NOW)]).toEqual([inColumn, inSentence]);
});

test("a text that is read elsewhere has the date and names its zone", () => {
  vi.stubEnv("TZ", "Europe/Berlin");
  expect(atTime("2026-12-30T23:40:00Z", null)).toBe("at 2026-12-30 23:40 UTC");
});

test.each([
  ["Paused by ada: freeze until 2027-01-04T05:00:00Z: holidays", "Paused by ada: freeze until 4 Jan 06:00: holidays"],
  ["the window opens at 2026-12-31T01:00:00Z", "the window opens tomorrow at 02:00"],
  ["pos has crashed 4 times since 2026-12-30 20:52 UTC, mostly", "pos has crashed 4 times since 21:52, mostly"],
  ["a freeze from 2027-01-02T05:00:00Z until 2027-01-04T05:00:00Z", "a freeze from 2 Jan 06:00 until 4 Jan 06:00"],
  ["the clock of the hub shows 2026-12-30T21:30:07Z", "the clock of the hub shows 22:30"],
  ["no freeze includes 2027-01-02T05:00:00Z", "no freeze includes 2 Jan 06:00"],
  ["x509: current time 2026-12-30T21:30:07Z is after", "x509: current time 2026-12-30T21:30:07Z is after"],
  ["`skerry fleet pause --until 2027-01-04T05:00:00Z`", "`skerry fleet pause --until 2027-01-04T05:00:00Z`"],
])("a reader in Berlin sees the sentence %s", (sentence, local) => {
  vi.stubEnv("TZ", "Europe/Berlin");
  expect([withLocalTimes(sentence, NOW), withLocalTimes(sentence, null)]).toEqual([local, sentence]);
});

test("the time at which a site was last heard gets the reader's zone too", () => {
  vi.stubEnv("TZ", "Europe/Berlin");
  expect(withLocalTimes("it is offline, last heard 2026-12-30T20:10:00Z", NOW)).toBe("it is offline, last heard 21:10");
});

test.each([
  [6, 10, "6 s of 10 s"],
  [8 * 60 + 59, 7200, "8 min of 2 h"],
  [3 * 3600, 86_400, "3 h of 24 h"],
  [3 * 86_400, 7 * 86_400, "3 d of 7 d"],
])("%d of %d seconds are %s", (seconds, of, text) => {
  expect(formatProgress(seconds, of)).toBe(text);
});
