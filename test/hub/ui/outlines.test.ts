import { expect, it } from "vitest";
import { COUNTRIES } from "../../../hub/features/ui/fleet/countries.ts";
import { projectionFor } from "../../../hub/features/ui/fleet/map-cells.ts";
import { landPath } from "../../../hub/features/ui/fleet/outlines.ts";

const around = (lat: number, lon: number, degrees: number) =>
  projectionFor({ west: lon - degrees, east: lon + degrees, south: lat - degrees, north: lat + degrees }, 800, 400);

/** Whether a browser fills the middle of the map: the path winds around it. */
function isLand(lat: number, lon: number): boolean {
  let winding = 0;
  for (const ring of (landPath(COUNTRIES, around(lat, lon, 2)) ?? "").match(/[^MZ]+/g) ?? []) {
    const numbers = ring.split(" ").map(Number);
    for (let index = 0; index < numbers.length; index += 2) {
      const [x1 = 0, y1 = 0, x2 = 0, y2 = 0] = [0, 1, 2, 3].map((next) => numbers[(index + next) % numbers.length]);
      if (y1 > 200 !== y2 > 200 && x1 + ((200 - y1) * (x2 - x1)) / (y2 - y1) > 400) winding += Math.sign(y2 - y1);
    }
  }
  return winding !== 0;
}

it.each([
  ["Kassel", 51.3, 9.5, true],
  ["the North Sea", 55.5, 4, false],
  ["Lesotho, inside another country", -29.5, 28.2, true],
  ["Chukotka, west of 180 degrees", 67, 177, true],
  ["Chukotka, east of 180 degrees", 67, -177, true],
  ["the Norwegian Sea, at the latitude of Chukotka", 67, 0, false],
  ["Antarctica", -80, 60, true],
])("the map draws %s", (_place, lat, lon, expected) => {
  expect(isLand(lat, lon)).toBe(expected);
});

it("the map of one town has no land, because the outlines are too coarse for it", () => {
  expect(landPath(COUNTRIES, around(54.32, 10.13, 0.05))).toBeNull();
});
