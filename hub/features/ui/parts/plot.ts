import uPlot from "uplot";
import type { BundleDetails } from "../../../../shared/contract/api/bundle.ts";

export interface PlottedHistory {
  times: string[];
  versions: (BundleDetails["history"]["versions"][number] & { colour: number | "unknown" })[];
}

const HEIGHT_PX = 160;
const DAY_SECONDS = 86_400;

/** `onPoint` receives the index of the time under the pointer, or null when the pointer leaves. */
export function drawPlot(box: HTMLElement, onPoint: (index: number | null) => void) {
  let shown: PlottedHistory = { times: [], versions: [] };
  let plot: uPlot | null = null;
  const draw = () => {
    plot?.destroy();
    plot = new uPlot(optionsFor(box, shown, onPoint), stacked(shown), box);
  };
  const resized = new ResizeObserver(() => plot?.setSize({ width: box.clientWidth, height: HEIGHT_PX }));
  resized.observe(box);
  // A canvas keeps the colours that it was drawn with.
  const dark = matchMedia("(prefers-color-scheme: dark)");
  dark.addEventListener("change", draw);
  return {
    show: (history: PlottedHistory) => {
      shown = history;
      draw();
    },
    remove: () => {
      resized.disconnect();
      dark.removeEventListener("change", draw);
      plot?.destroy();
    },
  };
}

/**
 * Stacks the versions. Each series is the sum of its own version and all later versions, whose
 * areas are then drawn over it.
 */
function stacked({ times, versions }: PlottedHistory): uPlot.AlignedData {
  const sums = versions.map((_, first) =>
    times.map((_time, index) => versions.slice(first).reduce((sum, { sites }) => sum + (sites[index] ?? 0), 0)),
  );
  const seconds = times.map((time) => Date.parse(time) / 1000);
  // The present gets some width, because a release of today would be invisible after a long past.
  const [first = 0, last = 0] = [seconds[0], seconds.at(-1)];
  return [[...seconds, last + (last - first) / 40], ...sums.map((sum) => [...sum, sum.at(-1) ?? 0])];
}

function optionsFor(
  box: HTMLElement,
  { versions }: PlottedHistory,
  onPoint: (index: number | null) => void,
): uPlot.Options {
  const colour = (name: string) => getComputedStyle(box).getPropertyValue(name);
  const axis = {
    font: `12px ${getComputedStyle(box).fontFamily}`,
    stroke: colour("--soft"),
    grid: { stroke: colour("--line"), width: 1 },
    ticks: { show: false },
  };
  const steps = uPlot.paths.stepped?.({ align: 1 });
  return {
    width: box.clientWidth,
    height: HEIGHT_PX,
    legend: { show: false },
    cursor: { y: false, points: { show: false }, drag: { x: false, y: false } },
    scales: { y: { range: (_plot, _min, max) => [0, Math.max(1, max)] } },
    axes: [
      { ...axis, size: 28, space: 80, values: (_plot, splits) => splits.map((at) => timeText(at, splits)) },
      { ...axis, size: 56, incrs: [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10_000] },
    ],
    series: [
      {},
      ...versions.map((version) => {
        const fill = colour(`--plot-${version.colour}`);
        return { fill, stroke: fill, width: 0, points: { show: false }, ...(steps && { paths: steps }) };
      }),
    ],
    hooks: { setCursor: [({ cursor: { idx } }) => onPoint(idx ?? null)] },
  };
}

function timeText(at: number, splits: readonly number[]): string {
  const range = (splits.at(-1) ?? at) - (splits[0] ?? at);
  const format: Intl.DateTimeFormatOptions =
    range > 2 * DAY_SECONDS ? { day: "numeric", month: "short" } : { timeStyle: range > 600 ? "short" : "medium" };
  return new Date(at * 1000).toLocaleString("en-GB", format);
}
