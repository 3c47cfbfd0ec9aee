import { execFileSync } from "node:child_process";
import { totalmem } from "node:os";
import { join } from "node:path";
import { type BenchResult, type Figure, figureOf, machine, percentile } from "../../figures.ts";
import type { Played } from "./play.ts";

/** A site may cost this many times as much in a fleet of ten times the size. */
const GOAL = 1.5;
const PHASES = [
  ["rollout", "a rollout in one wave"],
  ["back", "a start, until all sites have reconnected"],
] as const;

/** How much more of the hub's time a site takes in a fleet of 30,000 than in one of 1,000, in %. */
export function growth(): number {
  const msPerSite = (count: number) => {
    const { rollout, back } = play(count, 1);
    return (rollout.hubMs + back.hubMs) / count;
  };
  return (100 * msPerSite(30_000)) / msPerSite(1_000);
}

/** Measures what a fleet of this size needs, beside a fleet of a tenth of the size. */
export function simulated(count: number, bundles: number, runs: number): BenchResult {
  const before = machine();
  const tenth = Math.ceil(count / 10);
  // The large fleet goes first, so that its long set-up does not separate the two measurements.
  const pairs = Array.from({ length: runs }, () => ({ large: play(count, bundles), small: play(tenth, bundles) }));
  const compare = (
    name: string,
    unit: Figure["unit"],
    of: (played: Played, sites: number) => number,
    goal?: number,
  ) => {
    const [small, large] = [pairs.map((pair) => of(pair.small, tenth)), pairs.map((pair) => of(pair.large, count))];
    const value = percentile(small, 0.5);
    const peer = { name: `${tenth} sites`, value };
    return figureOf(name, unit, large, { peer, ...(goal && { goal: { of: "median", atMost: goal * value } }) });
  };
  const figures = PHASES.flatMap(([phase, name]) => [
    compare(name, "ms", (played) => played[phase].seconds * 1000),
    compare("  the hub's thread, for each site", "us", (played, sites) => (played[phase].hubMs * 1000) / sites, GOAL),
    compare("  other threads, for each site", "us", (played, sites) => (played[phase].otherMs * 1000) / sites, GOAL),
    compare("  messages of the broker", "for each site", (played, sites) => played[phase].messages / sites),
    compare("  rows written", "for each site", (played, sites) => played[phase].rows / sites),
  ]);
  figures.push(compare("a start, until the first decision", "ms", ({ startMs }) => startMs));
  figures.push(compare("memory of the hub, for each site", "B", ({ memory }, sites) => (memory * 1e6) / sites, GOAL));
  return { name: `fleet --simulated (${count} sites, bundles at each: ${bundles})`, machine: before, runs, figures };
}

function play(count: number, bundles: number): Played {
  // The sites share the heap with the hub.
  const heap = `--max-old-space-size=${Math.floor((0.75 * totalmem()) / 2 ** 20)}`;
  const args = [heap, join(import.meta.dirname, "play.ts"), String(count), String(bundles)];
  return JSON.parse(execFileSync(process.execPath, args, { encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] }));
}
