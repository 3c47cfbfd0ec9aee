import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { MapSite } from "../../../shared/api/status.ts";
import { STATE_LABELS, shownState } from "../../../shared/findings/site-state.ts";
import { formatCount, type Tone } from "../../../shared/texts/labels.ts";
import { siteHref } from "../parts/links.ts";
import { areaAround, gridLines, type MapCell, mapCells, type Projection, projectionFor } from "./map-cells.ts";
import { landPath, type Outline } from "./outlines.ts";
import { areaText } from "./position.ts";

const CELL_PX = 46;
const LABEL_PX = 44;
const TONES: readonly Tone[] = ["bad", "warn", "unknown", "away", "moving", "good", "none"];

interface Props {
  sites: readonly MapSite[];
  /** In pixels. */
  maxHeight: number;
  hrefOfArea(area: string): string;
}

/** Shows sites at their coordinates. Nearby sites share one circle, which links to their area. */
export function SiteMap({ sites, maxHeight, hrefOfArea }: Props) {
  const [box, width] = useWidth();
  const around = areaAround(sites);
  const height = Math.round(Math.min(maxHeight, Math.max(240, width * 1.25)));
  const projection = around && projectionFor(around, width, height);
  return (
    <div class="map" ref={box}>
      {projection !== null && (
        <svg width={width} height={height} role="group" aria-label="Map of the sites">
          <Land projection={projection} />
          <g class="grid" aria-hidden="true">
            {gridLines(projection.area.west, projection.area.east, width / 110, 180).map((lon) => (
              <g key={lon}>
                <path d={`M${projection.x(lon)} 0V${height}`} />
                {projection.x(lon) < width - LABEL_PX && (
                  <text x={projection.x(lon) + 4} y={height - 6}>
                    {degreeText(lon, "E", "W")}
                  </text>
                )}
              </g>
            ))}
            {gridLines(projection.area.south, projection.area.north, height / 80, 90).map((lat) => (
              <g key={lat}>
                <path d={`M0 ${projection.y(lat)}H${width}`} />
                <text x={4} y={projection.y(lat) - 4}>
                  {degreeText(lat, "N", "S")}
                </text>
              </g>
            ))}
          </g>
          {mapCells(sites, projection, CELL_PX).map((cell) => (
            <Cell key={cell.sites[0]?.id} cell={cell} hrefOfArea={hrefOfArea} />
          ))}
        </svg>
      )}
    </div>
  );
}

/** The outlines are loaded after the sites are shown. If loading fails, the map shows no land. */
function Land({ projection }: { projection: Projection }) {
  const [outlines, setOutlines] = useState<readonly Outline[] | null>(null);
  useEffect(() => {
    import("./countries.ts").then(
      ({ COUNTRIES }) => setOutlines(COUNTRIES),
      () => {},
    );
  }, []);
  const { area, width, height } = projection;
  const path = useMemo(
    () => outlines && landPath(outlines, projection),
    [outlines, width, area.west, area.east, area.south, area.north],
  );
  if (path === null) return null;
  return (
    <g aria-hidden="true">
      <rect class="map-water" width={width} height={height} />
      <path class="map-land" d={path} />
      <text class="map-credit" x={width - 8} y={16}>
        Made with Natural Earth
      </text>
    </g>
  );
}

/** Draws a ring with the share of each state, around the number of sites. */
function Cell({ cell: { x, y, sites, area }, hrefOfArea }: { cell: MapCell } & Pick<Props, "hrefOfArea">) {
  const [first] = sites;
  const isOne = sites.length === 1 && first !== undefined;
  const radius = isOne ? 6 : Math.min(20, 9 + 3.5 * Math.log10(sites.length));
  const shares = TONES.map((tone) => ({
    tone,
    count: sites.filter((site) => STATE_LABELS[shownState(site)].tone === tone).length,
  }));
  const states = shares.filter(({ count }) => count > 0);
  const name = isOne ? `${first.id} ${STATE_LABELS[shownState(first)].text}` : formatCount(sites.length, "site");
  let before = 0;
  return (
    <a href={isOne ? siteHref(first.id) : hrefOfArea(areaText(area))} aria-label={name}>
      <title>
        {isOne
          ? name
          : `${name}: ${sites
              .slice(0, 5)
              .map(({ id }) => id)
              .join(", ")}`}
      </title>
      <circle class={`map-ground tone-${states[0]?.tone}`} cx={x} cy={y} r={radius} />
      {states.map(({ tone, count }) => {
        // The minimum share keeps a single failure among thousands of sites visible.
        const share = Math.max(6, (100 * count) / sites.length);
        const offset = -before;
        before += share;
        return (
          <circle
            key={tone}
            class={`map-share tone-${tone}`}
            cx={x}
            cy={y}
            r={radius}
            pathLength={100}
            stroke-dasharray={`${share} 100`}
            stroke-dashoffset={offset}
          />
        );
      })}
      {!isOne && (
        <text class="map-count" x={x} y={y + 4}>
          {sites.length.toLocaleString("en")}
        </text>
      )}
    </a>
  );
}

function degreeText(degree: number, plus: string, minus: string): string {
  return `${Math.abs(degree)}°${degree === 0 ? "" : degree > 0 ? plus : minus}`;
}

function useWidth() {
  const box = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(800);
  useEffect(() => {
    const { current } = box;
    if (current === null) return;
    const observer = new ResizeObserver(() => setWidth(current.clientWidth));
    observer.observe(current);
    return () => observer.disconnect();
  }, []);
  return [box, width] as const;
}
