import { useEffect, useRef, useState } from "preact/hooks";
import type { BundleDetails } from "../../../../shared/contract/api/bundle.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { fleetStatus } from "../state/hub-stream.ts";
import type { drawPlot, PlottedHistory } from "./plot.ts";
import { versionColours } from "./plot-colour.ts";

/** Shows in a stacked chart how many sites ran each version, beginning at `since`. */
export function VersionPlot({ bundle, since = "" }: { bundle: BundleDetails; since?: string }) {
  const now = fleetStatus.value?.now ?? bundle.history.times.at(-1) ?? "";
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<ReturnType<typeof drawPlot> | null>(null);
  const [at, setAt] = useState<number | null>(null);
  const shown = lastVersions(bundle, since, now);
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
    since,
    shown.times.length,
    shown.versions.map(({ sites, ...version }) => [version, sites.at(-1)]),
  ]);
  useEffect(() => plot.current?.show(latest.current), [key]);
  const index = at === null || at >= shown.times.length ? shown.times.length - 1 : at;
  return (
    <figure class="plot panel padded">
      <div ref={box} class="plot-box" aria-hidden="true" />
      <figcaption>
        {shown.versions.map(({ version, removes, sites, hasFailed, stopped, colour }) => (
          <span key={version} class={`plot-key plot-${colour}`}>
            <i aria-hidden="true" />
            <span>
              {removes ? "removed" : version}
              {hasFailed && <b class="plot-failed"> ({stopped ?? "failed"})</b>}:{" "}
              {formatCount(sites[index] ?? 0, "site")}
            </span>
          </span>
        ))}
        <span class="quiet">
          {new Date(shown.times[index] ?? now).toLocaleString("en-GB", { dateStyle: "medium", timeStyle: "short" })}
        </span>
      </figcaption>
    </figure>
  );
}

/** Extends the last counts to the present. The versions without a colour are shown as one. */
function lastVersions(bundle: BundleDetails, since: string, now: string): PlottedHistory {
  const { times, versions } = bundle.history;
  const first = Math.max(
    0,
    times.findLastIndex((time) => time <= since),
  );
  const all = versions.map((version) => ({
    ...version,
    sites: [...version.sites.slice(first), version.sites.at(-1) ?? 0],
  }));
  const colours = versionColours(bundle);
  const others = all.filter(({ digest, sites }) => !colours.has(digest) && sites.some((count) => count > 0));
  const sums = others[0]?.sites.map((_, index) => others.reduce((sum, { sites }) => sum + (sites[index] ?? 0), 0));
  return {
    times: [...times.slice(first).map((time) => (time < since ? since : time)), now],
    versions: [
      ...(sums === undefined ? [] : [{ version: "others", digest: "", sites: sums, colour: "unknown" as const }]),
      ...all.flatMap((each) => {
        const colour = colours.get(each.digest);
        return colour === undefined ? [] : { ...each, colour };
      }),
    ],
  };
}
