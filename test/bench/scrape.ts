import { fleetMetrics } from "../../hub/features/metrics/fleet-metrics.ts";
import { fleetView } from "../../hub/views/fleet/fleet-view.ts";
import { held, updating } from "../hub/rollout/outlook.ts";
import { runOf, seen, siteOf, snapshotOf } from "../hub/views/sample.ts";
import { type BenchResult, figureOf, machine, percentile } from "./figures.ts";
import { threadMs } from "./processor-time.ts";

const SITES = 10_000;
const RUNS = 21;
const GOAL = 0.3;

/** The processor time for the fleet's metrics in a rollout, against that for the list of its sites. */
export async function scrape(): Promise<BenchResult> {
  const before = machine();
  const ids = Array.from({ length: SITES }, (_, index) => `s-${index}`);
  const run = runOf(Object.fromEntries(ids.map((id) => [id, [0, "applying"] as const])));
  const snapshot = snapshotOf({
    members: ids.map((id) => siteOf(id, {}, { assigned: 2 })),
    runs: [seen(run, held(updating({ of: SITES, needed: SITES })))],
  });
  const samples = { metrics: [] as number[], view: [] as number[] };
  for (let index = 0; index < RUNS; index += 1) {
    samples.view.push(threadMs(() => JSON.stringify(fleetView(snapshot))));
    samples.metrics.push(threadMs(() => fleetMetrics(snapshot)));
  }
  const peer = { name: "the list of all sites as JSON", value: percentile(samples.view, 0.5) };
  const goal = { of: "median", atMost: GOAL * peer.value } as const;
  const figures = [figureOf(`the metrics of ${SITES} sites`, "ms", samples.metrics, { peer, goal })];
  return { name: "scrape", machine: before, runs: RUNS, figures };
}
