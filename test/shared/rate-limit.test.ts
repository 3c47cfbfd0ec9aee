import { expect, it } from "vitest";
import { RateLimit } from "../../shared/rate-limit.ts";

it("allows so many events of each kind in a period", () => {
  const limit = new RateLimit(2, 1000);
  expect([0, 10, 20, 999].map((now) => limit.allows(now, "a"))).toEqual([true, true, false, false]);
  expect(limit.allows(999, "b")).toBe(true);
  expect([1000, 1001, 1002].map((now) => limit.allows(now, "a"))).toEqual([true, true, false]);
});

it("forgets the oldest kind, and only that, when there are too many", () => {
  const limit = new RateLimit(1, 1000);
  for (let kind = 0; kind <= 10_000; kind++) limit.allows(0, String(kind));
  expect([limit.allows(1, "1"), limit.allows(1, "0")]).toEqual([false, true]);
});
