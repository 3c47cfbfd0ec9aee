import type { Area, Position } from "../../../../shared/contract/api/position.ts";
import type { Projection } from "./map-cells.ts";

/**
 * An outline is a closed line around land. Its longitudes continue beyond 180 degrees instead of
 * wrapping around.
 */
export interface Outline {
  points: readonly Position[];
  area: Area;
}

/**
 * A map that covers fewer degrees of latitude shows no land. The outlines can be off by kilometres,
 * so a harbour town would appear in the sea.
 */
const MIN_DEGREES_HIGH = 0.5;

/** `ring` holds pairs of longitude and latitude, as in GeoJSON. */
export function outlineOf(ring: readonly (readonly number[])[]): Outline {
  const start = ring[0]?.[0] ?? 0;
  let last = start;
  const points = ring.map(([lon = 0, lat = 0]) => {
    last = lon + 360 * Math.round((last - lon) / 360);
    return { lon: last, lat };
  });
  // Only Antarctica goes all the way around the globe. Its outline is closed at the pole.
  if (Math.abs(last - start) > 180) points.push({ lon: last, lat: -90 }, { lon: start, lat: -90 });
  const [lons, lats] = [points.map(({ lon }) => lon), points.map(({ lat }) => lat)];
  const [west, east, south, north] = [Math.min(...lons), Math.max(...lons), Math.min(...lats), Math.max(...lats)];
  return { points, area: { west, east, south, north } };
}

/**
 * Returns an SVG path of the outlines in view, or null if the map is zoomed in too far for them.
 */
export function landPath(outlines: readonly Outline[], projection: Projection): string | null {
  const view = projection.area;
  if (view.north - view.south < MIN_DEGREES_HIGH) return null;
  return outlines
    .filter(({ area }) => area.north > view.south && area.south < view.north)
    .flatMap(({ points, area }) =>
      [-360, 0, 360]
        .filter((turn) => area.east + turn > view.west && area.west + turn < view.east)
        .map((turn) => ringPath(points, turn, projection)),
    )
    .join("");
}

/**
 * Points far outside the map are moved to a frame around it, and repeated points are drawn once.
 */
function ringPath(points: readonly Position[], turn: number, { x, y, width, height }: Projection): string {
  const pixel = (at: number, size: number) => Math.round(2 * Math.min(2 * size, Math.max(-size, at))) / 2;
  const pixels = points.map(({ lon, lat }) => `${pixel(x(lon + turn), width)} ${pixel(y(lat), height)}`);
  return `M${pixels.filter((point, index) => point !== pixels[index - 1]).join(" ")}Z`;
}
