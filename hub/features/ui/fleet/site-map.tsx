import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { PlacedSite } from "../../../../shared/contract/api/pages.ts";
import { areaText } from "../../../../shared/contract/api/position.ts";
import { countStates, STATE_LABELS, shownState } from "../../../../shared/findings/site-state.ts";
import { siteHref } from "../../../../shared/findings/status/links.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { fleetStatus } from "../state/hub-stream.ts";
import { areaAround, gridLines, type MapCell, mapCells, type Projection, projectionFor } from "./map-cells.ts";
import { landPath, type Outline } from "./outlines.ts";

const CELL_PX = 46;
/** One offline site in a town is normal, so a place counts as lost only with this many. */
const MIN_LOST = 3;
const LABEL_PX = 44;

interface Props {
  sites: readonly PlacedSite[];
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
  if (path === null) return <Grid projection={projection} />;
  return (
    <g aria-hidden="true">
      <rect class="map-water" width={width} height={height} />
      <path class="map-land" d={path} />
      <text class="map-credit" x={width - 8} y={height - 8}>
        Made with Natural Earth
      </text>
    </g>
  );
}

/** Without land, only these lines say where the sites are. */
function Grid({ projection: { area, width, height, x, y } }: { projection: Projection }) {
  return (
    <g class="grid" aria-hidden="true">
      {gridLines(area.west, area.east, width / 110, 180).map((lon) => (
        <g key={lon}>
          <path d={`M${x(lon)} 0V${height}`} />
          {x(lon) < width - LABEL_PX && (
            <text x={x(lon) + 4} y={height - 6}>
              {degreeText(lon, "E", "W")}
            </text>
          )}
        </g>
      ))}
      {gridLines(area.south, area.north, height / 80, 90).map((lat) => (
        <g key={lat}>
          <path d={`M0 ${y(lat)}H${width}`} />
          <text x={4} y={y(lat) - 4}>
            {degreeText(lat, "N", "S")}
          </text>
        </g>
      ))}
    </g>
  );
}

/** Draws a ring with the share of each state. A place that has lost many of its sites glows. */
function Cell({ cell: { x, y, sites, area }, hrefOfArea }: { cell: MapCell } & Pick<Props, "hrefOfArea">) {
  const only = sites.length === 1 ? sites[0] : undefined;
  const radius = only ? 5 : Math.min(20, 9 + 3.5 * Math.log10(sites.length));
  const states = countStates(sites);
  const counts = states.map(([state, count]) => `${count} ${STATE_LABELS[state].text}`).join(", ");
  const name = only
    ? `${only.name} ${STATE_LABELS[shownState(only)].text}`
    : `${formatCount(sites.length, "site")}: ${counts}`;
  const offline = sites.filter(({ state, isUsual }) => state === "offline" && !isUsual).length;
  // After a start of the hub, the sites need some time to connect again.
  const isHit = fleetStatus.value?.justStartedAt === undefined && offline >= MIN_LOST && 4 * offline >= sites.length;
  const isLost = isHit && 2 * offline >= sites.length;
  let before = 0;
  return (
    <a
      href={only ? siteHref(only.id) : hrefOfArea(areaText(area))}
      aria-label={name}
      class={isLost ? "map-lost tone-bad" : "tone-warn"}
    >
      <title>{name}</title>
      {isHit && <circle class="map-glow" cx={x} cy={y} r={radius + 12} />}
      <circle class="map-ground" cx={x} cy={y} r={radius + 3} />
      {!isLost &&
        states.toReversed().map(([state, count]) => {
          // The minimum share keeps a single failure among thousands of sites visible.
          const share = Math.max(3, (100 * count) / sites.length);
          before += share;
          return (
            <circle
              key={state}
              class={`map-share tone-${STATE_LABELS[state].tone}`}
              cx={x}
              cy={y}
              r={radius}
              pathLength={100}
              stroke-dasharray={`${share} 100`}
              stroke-dashoffset={share - before}
              transform={`rotate(-90 ${x} ${y})`}
            />
          );
        })}
      {!only && (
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
