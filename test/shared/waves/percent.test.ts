import { expect, it } from "vitest";
import { exceeds, minCount } from "../../../shared/waves/percent.ts";

it("percentages of sites are exact where floating point is not", () => {
  expect(0.29 * 100).toBeLessThan(29);
  expect(exceeds(29, "29%", 100)).toBe(false);
  expect(exceeds(30, "29%", 100)).toBe(true);
  expect(minCount("29%", 100)).toBe(29);
  expect(minCount("0.1%", 1001)).toBe(2);
  expect(minCount("33.333%", 100_000)).toBe(33_333);
});
