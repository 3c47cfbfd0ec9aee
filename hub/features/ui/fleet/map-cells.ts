import type { PlacedSite } from "../../../../shared/contract/api/pages.ts";
import { type Area, positionOf } from "../../../../shared/contract/api/position.ts";

/** A cell combines sites that are close to each other on the map. */
export interface MapCell {
  x: number;
  y: number;
  sites: PlacedSite[];
  /** This is the bounding box of the cell's sites. */
  area: Area;
}

export interface Projection {
  area: Area;
  width: number;
  height: number;
  x(lon: number): number;
  y(lat: number): number;
}

const MARGIN_PX = 36;
/** This is the least distance between two cells, as a share of their size. */
const MIN_DISTANCE = 0.8;
const MIN_DEGREES = 0.02;

/**
 * Returns an equirectangular projection that fits all of `area`, and has true proportions at the
 * middle latitude.
 */
export function projectionFor(area: Area, width: number, height: number): Projection {
  const [lat, lon] = [(area.north + area.south) / 2, (area.east + area.west) / 2];
  const shrink = Math.max(0.1, Math.cos((lat * Math.PI) / 180));
  const degreesWide = Math.max(MIN_DEGREES, area.east - area.west) * shrink;
  const degreesHigh = Math.max(MIN_DEGREES, area.north - area.south);
  const scale = Math.min((width - 2 * MARGIN_PX) / degreesWide, (height - 2 * MARGIN_PX) / degreesHigh);
  const [halfWidth, halfHeight] = [width / 2 / scale / shrink, height / 2 / scale];
  return {
    area: { west: lon - halfWidth, east: lon + halfWidth, south: lat - halfHeight, north: lat + halfHeight },
    width,
    height,
    x: (at) => width / 2 + (at - lon) * shrink * scale,
    y: (at) => height / 2 - (at - lat) * scale,
  };
}

/** Returns the bounding box of the sites, or null if no site has a position. */
export function areaAround(sites: readonly PlacedSite[]): Area | null {
  let area: Area | null = null;
  for (const site of sites) {
    const position = positionOf(site);
    if (position === null) continue;
    const { lat, lon } = position;
    area ??= { west: lon, east: lon, south: lat, north: lat };
    area.west = Math.min(area.west, lon);
    area.east = Math.max(area.east, lon);
    area.south = Math.min(area.south, lat);
    area.north = Math.max(area.north, lat);
  }
  return area;
}

/**
 * Sites in the same square of `size` pixels form one cell, which is centred on those sites. Cells
 * are merged if their circles would overlap. So are cells whose areas overlap, because the link to
 * an area must list only the sites of its cell.
 */
export function mapCells(sites: readonly PlacedSite[], { x, y }: Projection, size: number): MapCell[] {
  const bySquare = new Map<string, PlacedSite[]>();
  for (const site of sites) {
    const position = positionOf(site);
    if (position === null) continue;
    const square = `${Math.floor(x(position.lon) / size)} ${Math.floor(y(position.lat) / size)}`;
    const cell = bySquare.get(square);
    if (cell === undefined) bySquare.set(square, [site]);
    else cell.push(site);
  }
  const cellOf = (members: PlacedSite[]): MapCell => {
    const area = areaAround(members) as Area;
    return { x: x((area.west + area.east) / 2), y: y((area.south + area.north) / 2), sites: members, area };
  };
  let cells: MapCell[] = [];
  const add = (cell: MapCell): void => {
    const other = cells.find(
      (each) => Math.hypot(each.x - cell.x, each.y - cell.y) < MIN_DISTANCE * size || overlap(each.area, cell.area),
    );
    if (other === undefined) return void cells.push(cell);
    cells = cells.filter((each) => each !== other);
    add(cellOf(other.sites.concat(cell.sites)));
  };
  for (const members of bySquare.values()) add(cellOf(members));
  return cells;
}

function overlap(a: Area, b: Area): boolean {
  return a.west <= b.east && b.west <= a.east && a.south <= b.north && b.south <= a.north;
}

/** Returns round values in degrees for about `count` grid lines, none of them beyond ±`limit`. */
export function gridLines(from: number, to: number, count: number, limit: number): number[] {
  const steps = [0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 20, 30];
  const step = steps.find((size) => (to - from) / size <= count) ?? 45;
  const first = Math.ceil(from / step);
  return Array.from({ length: Math.max(0, Math.floor(to / step) - first + 1) }, (_, index) =>
    Number(((first + index) * step).toFixed(2)),
  ).filter((degree) => Math.abs(degree) <= limit);
}
