import { expect, test } from "vitest";
import { playMonth } from "./search.ts";

test("the planner keeps its promises in drawn months", async () => {
  const seen = new Set<string>();
  for (const seed of [1, 2, 3, 4]) {
    const { month, failure } = await playMonth(seed);
    expect(failure, `npm run sim -- --drawn-months 1 --seed ${seed}`).toBeNull();
    for (const each of month.seen) seen.add(each);
  }
  const events = ["rollback", "revert", "pause", "acceptance", "emergency", "values", "waiting version", "release"];
  const jobs = ["cancelled job", "repeated job", "job without the hub"];
  expect([...seen]).toEqual(expect.arrayContaining([...events, ...jobs, "refused: loss", "refused: reverted"]));
});
