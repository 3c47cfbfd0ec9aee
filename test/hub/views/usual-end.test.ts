import { expect, test } from "vitest";
import { usualEndOf } from "../../../hub/views/findings/usual-silence.ts";

const [MINUTE_MS, WEEK_MS] = [60_000, 7 * 86_400_000];
const SINCE = 4 * WEEK_MS;

test.each([
  ["a shop that opens early in one week and late in another", [1_380, 1_500], 1_500],
  ["a Sunday that a holiday has followed once", [1_440, 2_880], 1_440],
  ["a Sunday that a holiday has followed twice", [2_880, 1_440, 2_880], 2_880],
  ["a weekly restart that once took an hour", [5, 60], 5],
])("the usual end of %s", (_, lengths, expected) => {
  const faults = lengths.map((minutes, index) => {
    const since = SINCE - (index + 1) * WEEK_MS;
    return { site: "s-1", cause: "offline", since, until: since + minutes * MINUTE_MS };
  });
  expect(usualEndOf(faults, SINCE)).toBe(SINCE + expected * MINUTE_MS);
});
