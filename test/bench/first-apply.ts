import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { Cluster } from "../lab/demo/cluster.ts";
import { clustersFor } from "../lab/demo/clusters.ts";
import { until } from "../lab/demo/stage.ts";
import { Undo } from "../lab/demo/undo.ts";
import { releasedPrograms } from "../support/released-programs.ts";
import { TREE } from "./checkout.ts";
import { type BenchResult, figureOf, machine, percentile } from "./figures.ts";
import { manyObjects } from "./forty.ts";
import { childrenOf, cpuWithChildren, memoryOf, soloSite } from "./solo-site.ts";

const PEER = "0.12.0";
const OBJECTS = 500;
/** Two runs of the same agent differ in their memory by about this factor. */
const NO_MORE_MEMORY = 1.02;
/** After this time, the agent has collected its garbage, and the child that reads Git has ended. */
const REST_MS = 15_000;

interface Sample {
  ms: number;
  memoryAtRest: number;
}

/**
 * Measures the processor time of an agent and its Git child, from the assignment of a first version
 * until they are at rest. Each sample has a new cluster.
 */
export async function firstApply(args: string[]): Promise<BenchResult> {
  const options = { runs: { type: "string", default: "3" }, k8s: { type: "string", default: "real" } } as const;
  const { values } = parseArgs({ args, options });
  const before = machine();
  const runs = Number(values.runs);
  const undo = new Undo();
  const own: Sample[] = [];
  const peer: Sample[] = [];
  try {
    const peerPrograms = releasedPrograms(PEER, undo);
    for (let run = 0; run < runs; run += 1) {
      own.push(await sampleOf(join(TREE, "dist"), values.k8s));
      peer.push(await sampleOf(peerPrograms, values.k8s));
    }
  } finally {
    await undo.all();
  }
  const figure = (name: string, unit: "ms" | "MB", key: keyof Sample, factor: number) => {
    const valuesOf = (samples: readonly Sample[]): number[] => samples.map((sample) => sample[key]);
    const value = percentile(valuesOf(peer), 0.5);
    const goal = { of: "median", atMost: factor * value } as const;
    return figureOf(name, unit, valuesOf(own), { peer: { name: PEER, value }, goal });
  };
  const figures = [
    figure(`processor time of the first apply of ${OBJECTS} objects`, "ms", "ms", 0.75),
    figure("memory at rest afterwards", "MB", "memoryAtRest", NO_MORE_MEMORY),
  ];
  return { name: "first-apply", machine: before, runs, figures };
}

async function sampleOf(programs: string, where: string): Promise<Sample> {
  const undo = new Undo();
  try {
    const [cluster] = (await clustersFor(where, undo)) as [Cluster];
    const site = await soloSite(cluster, { poll: "1h" });
    undo.add(() => site.stop());
    const { pid } = site.start(join(programs, "skerry-agent.js"));
    await until("the agent is at rest", 120_000, async () => site.reports.length > 0 && childrenOf(pid).length === 0);
    const beforeMs = cpuWithChildren(pid);
    const digest = site.publish({ seq: 1, objects: manyObjects(OBJECTS), deadline: "300s" });
    await site.assign(digest, 1, { reportEvery: "60s" });
    await until("the version is committed", 300_000, async () => site.item()?.state === "committed");
    await setTimeout(REST_MS);
    return { ms: cpuWithChildren(pid) - beforeMs, memoryAtRest: memoryOf(pid).now };
  } finally {
    await undo.all();
  }
}
