import type { SiteView } from "./fleet.ts";

/** Both values are in degrees. North and east are positive. */
export interface Position {
  lat: number;
  lon: number;
}

export interface Area {
  west: number;
  south: number;
  east: number;
  north: number;
}

const positions = new WeakMap<SiteView["labels"], Position | null>();

/** Reads the labels `lat` and `lon`. Returns null if either is missing or is not a coordinate. */
export function positionOf({ labels }: Pick<SiteView, "labels">): Position | null {
  const known = positions.get(labels);
  if (known !== undefined) return known;
  const lat = degrees(labels["lat"], "NS", 90);
  const lon = degrees(labels["lon"], "EW", 180);
  const position = lat === null || lon === null ? null : { lat, lon };
  positions.set(labels, position);
  return position;
}

/** Parses `54.32`, `54.32N` or `33.87S`. A label's value cannot begin with a minus sign. */
function degrees(text: string | undefined, [plus = "", minus = ""]: string, max: number): number | null {
  const [, number = "", side = plus] = /^(\d{1,3}(?:\.\d+)?)([NSEWnsew]?)$/.exec(text ?? "") ?? [];
  const sign = side === "" || side.toUpperCase() === plus ? 1 : side.toUpperCase() === minus ? -1 : 0;
  return number === "" || sign === 0 || Number(number) > max ? null : sign * Number(number);
}

/** Parses `west,south,east,north`, and returns null for any other text. */
export function areaOf(text: string | null): Area | null {
  const [west, south, east, north, ...more] = (text ?? "")
    .split(",")
    .map((part) => (part === "" ? Number.NaN : Number(part)));
  const parts = { west, south, east, north };
  return more.length === 0 && Object.values(parts).every(Number.isFinite) ? (parts as Area) : null;
}

/** The area is enlarged slightly, so that rounding does not cut off the sites at its edge. */
export function areaText({ west, south, east, north }: Area): string {
  return [west - 0.001, south - 0.001, east + 0.001, north + 0.001].map((degree) => degree.toFixed(3)).join(",");
}

export function isInside(position: Position | null, { west, south, east, north }: Area): boolean {
  if (position === null) return false;
  const { lat, lon } = position;
  return lat >= south && lat <= north && lon >= west && lon <= east;
}
