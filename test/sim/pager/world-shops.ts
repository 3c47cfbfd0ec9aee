/** Describes the sites of a drawn world as the shops that the oracle knows. */

import { type Episode, episodesOf, type World } from "../releases/world.ts";
import { BUNDLES } from "../releases/worlds.ts";
import { DAY, type Fleet, HOUR, type Shop, type Span, type Trouble } from "./shops.ts";

/** A world begins twelve days before its time 0, and ends fourteen days after it. */
export const DAYS = 26;
const DAYS_BEFORE = 12;

export function minuteOf(time: number): number {
  return time / 60_000 + DAYS_BEFORE * DAY;
}

export function timeOf(minute: number): number {
  return (minute - DAYS_BEFORE * DAY) * 60_000;
}

/** The records of the lab's sites allow only bundles whose names begin with `pos`. */
export function bundleName(bundle: string): string {
  return bundle === "pos" ? bundle : `pos-${bundle}`;
}

export function troubleOf(kind: string, [since, until]: Episode): Trouble {
  const what = kind === "link" || kind === "power" ? kind : bundleName(kind);
  return { what, from: minuteOf(since), until: minuteOf(until) };
}

export function shopsOf({ sites }: World): Shop[] {
  return sites.map((site) => {
    const troubles = ["link", "power", ...BUNDLES].flatMap((kind) =>
      episodesOf(site, kind).map((episode) => troubleOf(kind, episode)),
    );
    const closures = new Set(troubles.filter((trouble) => isClosure(trouble, troubles)));
    return {
      id: `s-${site.index}`,
      labels: { ring: site.isLab ? "lab" : "shop", region: `r${site.region}` },
      troubles: troubles.map((trouble) => (closures.has(trouble) ? { ...trouble, what: "closed" } : trouble)),
    };
  });
}

/** A shop is closed if it is switched off for hours, and at the same time of the week again. */
function isClosure(trouble: Trouble, all: readonly Trouble[]): boolean {
  const isLong = ({ what, from, until }: Trouble): boolean => what === "power" && until - from >= 6 * HOUR;
  const isWeekApart = ({ from }: Trouble): boolean => Math.abs(Math.abs(from - trouble.from) - 7 * DAY) <= 45;
  return isLong(trouble) && all.some((other) => isLong(other) && isWeekApart(other));
}

/** A world does not name its incidents, so this finds the trouble that begins at three shops. */
export function incidentsAt(shops: readonly Shop[]): Omit<Fleet, "shops"> {
  const faults = shops.flatMap(({ troubles }) => troubles).filter(({ what }) => what !== "closed");
  const byKind = Map.groupBy(faults, ({ what }) => (what === "power" ? "link" : what));
  const bursts = [...byKind].flatMap(([what, same]) => burstsOf(same).map((span) => ({ what, ...span })));
  const { carriers = [], backends = [] } = Object.groupBy(bursts, ({ what }) =>
    what === "link" ? "carriers" : "backends",
  );
  return { carriers, backends };
}

/** A burst lasts until the first of its shops has recovered. */
function burstsOf(troubles: readonly Trouble[]): Span[] {
  const sorted = troubles.toSorted((a, b) => a.from - b.from);
  return sorted.flatMap(({ from }, index) => {
    if (sorted[index - 1]?.from === from || (sorted[index + 2]?.from ?? Infinity) > from + 10) return [];
    const together = sorted.slice(index).filter((other) => other.from <= from + 10);
    return { from, until: Math.min(...together.map(({ until }) => until)) };
  });
}
