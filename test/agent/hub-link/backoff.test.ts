import { describe, expect, it } from "vitest";
import { nextDelay } from "../../../agent/hub-link/backoff.ts";
import { fc } from "../../support/property.ts";

const PRODUCTION = { firstSpreadMs: 60_000, baseMs: 1_000, maxMs: 900_000 };

describe("nextDelay", () => {
  it("spreads the first attempt, then doubles its ceiling up to 15 min", () => {
    const ceilings = Array.from({ length: 13 }, (_, attempt) => nextDelay(attempt, 1, PRODUCTION) / 1000);
    expect(ceilings).toEqual([60, 1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 900, 900]);
  });

  it("is between zero and the ceiling after any number of attempts", async () => {
    const chance = fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true });
    await fc.assert(
      fc.property(fc.nat(5000), chance, (attempt, drawn) => {
        const delay = nextDelay(attempt, drawn, PRODUCTION);
        expect(delay).toBe(Math.floor(drawn * nextDelay(attempt, 1, PRODUCTION)));
        expect(delay).toBeLessThan(900_000);
      }),
    );
  });
});
