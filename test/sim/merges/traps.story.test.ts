import { expect, test } from "vitest";
import { TrapSearch } from "./traps.ts";

const LONG = { timeout: 600_000 };

test("no order of merges, reverts and pauses holds a fix back, or keeps a change from the sites", LONG, async () => {
  const seen = new Set<string>();
  for (let seed = 1; seed <= 35; seed += 1) {
    const search = new TrapSearch(seed);
    await search.play();
    for (const each of search.seen) seen.add(each);
  }
  const waits = ["run", "step", "paused", "reverted", "no-answer"].map((kind) => `waits: ${kind}`);
  expect([...seen]).toEqual(expect.arrayContaining(["fix", "rollback", "withdrawal", "promotion", ...waits]));
});
