import { expect, test } from "vitest";
import { versionColours } from "../../../hub/features/ui/parts/plot-colour.ts";
import type { BundleDetails } from "../../../shared/contract/api/bundle.ts";
import { fc } from "../../support/property.ts";

/** The version `v1` is the oldest one, and each number says how many sites run a version now. */
function coloursOf(sites: readonly number[]): Map<string, number> {
  const versions = sites.map((count, index) => ({
    digest: `v${index + 1}`,
    sites: [count],
    published: { order: [1, index + 1] },
  }));
  return versionColours({ versions, history: { versions } } as unknown as BundleDetails);
}

test("the stable version keeps its colour, however many later versions were reverted", () => {
  const own = coloursOf([0, 5]).get("v2");
  const colours = coloursOf([0, 5, 0, 0, 0, 0, 0, 0, 1]);
  expect([...colours].filter(([, colour]) => colour === own)).toEqual([["v2", own]]);
});

test("no two versions of a chart have the same colour", async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(3), { maxLength: 20 }), (sites) => {
      expect(new Set(coloursOf(sites).values()).size).toBe(Math.min(6, sites.length));
    }),
  );
});
