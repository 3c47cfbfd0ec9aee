import { expect, test } from "vitest";
import { isDue, type Pace } from "../../../hub/features/ui/state/pace.ts";

test.each<[Pace, number, number]>([
  ["closely", 10, 2_000],
  ["closely", 200, 4_000],
  ["closely", 5_000, 8_000],
  ["sparingly", 10, 2_000],
  ["sparingly", 1_000, 20_000],
  ["sparingly", 5_000, 60_000],
])("an answer that follows %s and took %i ms is asked for again after %i ms", (pace, tookMs, gapMs) => {
  const isDueAfter = (ms: number) =>
    isDue(pace, { askedAt: 0, answeredAt: tookMs }, { updatedAt: 1, now: tookMs + ms });
  expect([isDueAfter(gapMs - 1), isDueAfter(gapMs)]).toEqual([false, true]);
});

test("an answer is not asked for again without an update since its request, or if it never follows", () => {
  const timing = { askedAt: 100, answeredAt: 200 };
  expect(isDue("closely", timing, { updatedAt: 99, now: 3_600_000 })).toBe(false);
  expect(isDue("never", timing, { updatedAt: 300, now: 3_600_000 })).toBe(false);
});
