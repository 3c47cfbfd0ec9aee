import { expect, it } from "vitest";
import { areaAround, gridLines, mapCells, projectionFor } from "../../../hub/features/ui/fleet/map-cells.ts";
import { areaOf, areaText, isInside, positionOf } from "../../../shared/contract/api/position.ts";

const at = (lat: string, lon: string) => ({ id: `${lat} ${lon}`, name: "", state: "healthy", labels: { lat, lon } });

it.each([
  ["54.32", "10.13", { lat: 54.32, lon: 10.13 }],
  ["33.87S", "151.21E", { lat: -33.87, lon: 151.21 }],
  ["40.71N", "74w", { lat: 40.71, lon: -74 }],
  ["91", "10", null],
  ["54.32", "181", null],
  ["54.32E", "10", null],
  ["north", "10", null],
  ["", "", null],
])("reads the labels lat %s and lon %s", (lat, lon, position) => {
  expect(positionOf(at(lat, lon))).toEqual(position);
  expect(positionOf({ labels: {} })).toBeNull();
});

it("an area in the address contains the sites that it was made for", () => {
  const sites = [at("54.32149", "10.13"), at("52.5", "13.4051"), at("33.87S", "1.5W")];
  const around = areaAround(sites);
  const area = around && areaOf(areaText(around));
  expect(area && sites.every((site) => isInside(positionOf(site), area))).toBe(true);
  for (const text of [null, "", "1,2,3", "1,2,3,x", "1,2,3,", "1,2,3,4,5"]) expect(areaOf(text)).toBeNull();
});

it("puts each site with a position in one cell, inside of the map", () => {
  const sites = Array.from({ length: 300 }, (_, index) =>
    at(`${50 + (index % 17) * 0.3}`, `${5 + (index % 23) * 0.4}`),
  );
  for (const shown of [sites, sites.slice(0, 1)]) {
    const area = areaAround(shown);
    if (area === null) throw new Error("no area");
    const cells = mapCells([...shown, at("", "")], projectionFor(area, 390, 240), 46);
    expect(cells.flatMap((cell) => cell.sites)).toHaveLength(shown.length);
    for (const { x, y } of cells) expect(x >= 0 && x <= 390 && y >= 0 && y <= 240).toBe(true);
    for (const cell of cells)
      expect(shown.filter((site) => isInside(positionOf(site), cell.area))).toHaveLength(cell.sites.length);
    expect(cells.length).toBeGreaterThanOrEqual(Math.min(shown.length, 6));
  }
});

it("draws lines at round degrees", () => {
  expect(gridLines(5.1, 9.9, 5, 90)).toEqual([6, 7, 8, 9]);
  expect(gridLines(-140, 150, 6, 90)).toEqual([-90, -45, 0, 45, 90]);
  expect(gridLines(-0.05, 0.06, 6, 90)).toEqual([-0.04, -0.02, 0, 0.02, 0.04, 0.06]);
});
