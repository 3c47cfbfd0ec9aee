import { useEffect, useRef, useState } from "preact/hooks";
import type { BundleDetails } from "../../common/contract/bundle.ts";
import { formatCount } from "../../common/texts/labels.ts";
import { fleetView } from "../state/hub-stream.ts";
import type { drawPlot } from "./plot.ts";
import { colourOf } from "./plot-colour.ts";

type History = BundleDetails["history"];

/** There are only this many colours, so more versions could not be told apart. */
const MAX_VERSIONS = 6;

/** Shows as a stacked area chart how many sites ran each version over time. */
export function VersionPlot({ history }: { history: History }) {
  const now = fleetView.value?.now ?? history.times.at(-1) ?? "";
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<ReturnType<typeof drawPlot> | null>(null);
  const [at, setAt] = useState<number | null>(null);
  const shown = lastVersions(history, now);
  const latest = useRef(shown);
  latest.current = shown;
  useEffect(() => {
    let isGone = false;
    // Only pages with a plot load the code for it.
    void import("./plot.ts").then(({ drawPlot: draw }) => {
      if (isGone || box.current === null) return;
      plot.current = draw(box.current, setAt);
      plot.current.show(latest.current);
    });
    return () => {
      isGone = true;
      plot.current?.remove();
    };
  }, []);
  const key = JSON.stringify([
    shown.times.length,
    shown.versions.map(({ sites, ...version }) => [version, sites.at(-1)]),
  ]);
  useEffect(() => plot.current?.show(latest.current), [key]);
  const index = at === null || at >= shown.times.length ? shown.times.length - 1 : at;
  return (
    <figure class="plot">
      <div ref={box} class="plot-box" aria-hidden="true" />
      <figcaption>
        {shown.versions.map(({ version, sites, hasFailed }, order) => (
          <span key={version} class={`plot-key plot-${colourOf(shown.versions, order)}`}>
            <i aria-hidden="true" /> {version}
            {hasFailed && " (failed)"}: {formatCount(sites[index] ?? 0, "site")}
          </span>
        ))}
        <span class="quiet">
          {new Date(shown.times[index] ?? now).toLocaleString("en-GB", { dateStyle: "medium", timeStyle: "short" })}
        </span>
      </figcaption>
    </figure>
  );
}

/** Keeps only the newest versions, and extends their last counts to the present. */
function lastVersions({ times, versions }: History, now: string): History {
  return {
    times: [...times, now],
    versions: versions
      .slice(-MAX_VERSIONS)
      .map((version) => ({ ...version, sites: [...version.sites, version.sites.at(-1) ?? 0] })),
  };
}
