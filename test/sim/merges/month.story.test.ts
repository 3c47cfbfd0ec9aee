import { expect, test } from "vitest";
import { GOAL, Month } from "./month.ts";

const LONG = { timeout: 600_000 };

test.each([
  ["on each working day", 1, { days: 5 }],
  [
    "every day, with nightly windows",
    2,
    { days: 7, file: { windows: [{ cron: "0 1 * * *", for: "7h", zone: "site" }] } },
  ],
])("with a merge %s, each change reaches the shops", LONG, async (_name, seed, habits) => {
  const { delaysMs } = await new Month(seed, 20, habits).play();
  expect(delaysMs).toHaveLength(4 * habits.days);
  expect(Math.max(...delaysMs)).toBeLessThanOrEqual(GOAL);
});
