import { setTimeout } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { ask } from "../../lab/demo/cluster.ts";
import { until } from "../../lab/demo/stage.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { isolateGit } from "../../support/isolate-git.ts";
import { PATIENCE_MS } from "../../support/wait.ts";
import { type BenchResult, type Figure, figureOf, machine, percentile } from "../figures.ts";
import { manyObjects, pathOf } from "../forty.ts";
import { includes } from "../includes.ts";
import { childrenOf, cpuWithChildren, memoryOf } from "../solo-site.ts";
import type { Reconciler } from "./reconciler.ts";
import { withAgent } from "./with-agent.ts";
import { withFlux } from "./with-flux.ts";

const FIRST = manyObjects(500);
const CONFIG_MAP = FIRST.find(({ kind }) => kind === "ConfigMap") as KubeObject;
const CHANGED: KubeObject = { ...CONFIG_MAP, data: { greeting: "good morning" } };
const SECOND = FIRST.map((object) => (object === CONFIG_MAP ? CHANGED : object));

/** Work that follows a step, such as a garbage collection, is over after this time. */
const SETTLE_MS = 15_000;
/** Flux reconciles once in this time. */
const REST_MINUTES = 10;

interface Cost {
  processorMs: number;
  elapsedMs: number;
  memoryAfter: number;
}

interface Sample {
  firstApply: Cost;
  update: Cost;
  drift: Cost;
}

type Start = (undo: Undo) => Promise<Reconciler>;

/**
 * Gives the agent and Flux the same work in turns. Each run has a new Kubernetes, and nothing else
 * runs next to it. The time at rest is measured only once, because it is long.
 */
export async function fluxBench(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({ args, options: { runs: { type: "string", default: "3" } } });
  const runs = Number(values.runs);
  isolateGit();
  const before = machine();
  const own: Sample[] = [];
  const peer: Sample[] = [];
  for (let run = 0; run < runs; run += 1) {
    own.push(await sampleOf(withAgent));
    peer.push(await sampleOf(withFlux));
  }
  const figures = [...figuresOfSteps(own, peer), ...(await figuresAtRest())];
  return { name: "flux", machine: before, runs, figures };
}

async function sampleOf(start: Start): Promise<Sample> {
  const undo = new Undo();
  try {
    const reconciler = await start(undo);
    await settle(reconciler);
    const firstApply = await costOf(reconciler, () => reconciler.release(FIRST));
    const update = await costOf(reconciler, () => reconciler.release(SECOND));
    if (!(await hasChange(reconciler))) throw new Error("the update was reported, but the cluster does not have it");
    const drift = await costOf(reconciler, () => correctEdit(reconciler));
    return { firstApply, update, drift };
  } finally {
    await undo.all();
  }
}

function figuresOfSteps(own: readonly Sample[], peer: readonly Sample[]): Figure[] {
  const figure = (name: string, step: keyof Sample, key: keyof Cost): Figure => {
    const costsOf = (samples: readonly Sample[]): Cost[] => samples.map((sample) => sample[step]);
    return againstFlux(name, key, costsOf(own), costsOf(peer));
  };
  return [
    figure(`processor time of the first apply of ${FIRST.length} objects`, "firstApply", "processorMs"),
    figure("  time until they are reported as healthy", "firstApply", "elapsedMs"),
    figure("  memory afterwards", "firstApply", "memoryAfter"),
    figure("processor time of an update of one line", "update", "processorMs"),
    figure("  time until it is reported as healthy", "update", "elapsedMs"),
    figure("processor time to correct one edit", "drift", "processorMs"),
    figure("  time until it is corrected, if Flux is told at once", "drift", "elapsedMs"),
  ];
}

async function figuresAtRest(): Promise<Figure[]> {
  const undo = new Undo();
  try {
    const agent = await withAgent(undo);
    const flux = await withFlux(undo);
    for (const reconciler of [agent, flux]) {
      await reconciler.release(FIRST);
      await settle(reconciler);
    }
    const rest = (): Promise<void> => setTimeout(REST_MINUTES * 60_000);
    const [own, peer] = await Promise.all([costOf(agent, rest), costOf(flux, rest)]);
    return [
      againstFlux(`processor time in ${REST_MINUTES} minutes at rest`, "processorMs", [own], [peer]),
      againstFlux("  memory afterwards", "memoryAfter", [own], [peer]),
    ];
  } finally {
    await undo.all();
  }
}

async function correctEdit(reconciler: Reconciler): Promise<void> {
  const { status } = await ask(reconciler.cluster, "PATCH", pathOf(CHANGED), { data: { greeting: "edited" } });
  if (status !== 200) throw new Error(`the edit was answered with ${status}`);
  await reconciler.announceDrift();
  await until("the edit is corrected", PATIENCE_MS, () => hasChange(reconciler));
}

async function hasChange({ cluster }: Reconciler): Promise<boolean> {
  const { body } = await ask(cluster, "GET", pathOf(CHANGED));
  return includes(body as KubeObject, CHANGED);
}

async function costOf(reconciler: Reconciler, work: () => Promise<void>): Promise<Cost> {
  const sum = (read: (pid: number) => number): number => reconciler.pids.reduce((total, pid) => total + read(pid), 0);
  const beforeMs = sum(cpuWithChildren);
  const started = performance.now();
  await work();
  const elapsedMs = performance.now() - started;
  await settle(reconciler);
  return { processorMs: sum(cpuWithChildren) - beforeMs, elapsedMs, memoryAfter: sum((pid) => memoryOf(pid).now) };
}

/** Waits until a step has no more work left, so that none of it counts for the next step. */
async function settle({ pids }: Reconciler): Promise<void> {
  await setTimeout(SETTLE_MS);
  await until("all child processes have ended", PATIENCE_MS, async () => pids.flatMap(childrenOf).length === 0);
}

function againstFlux(name: string, key: keyof Cost, own: readonly Cost[], peer: readonly Cost[]): Figure {
  const valuesOf = (costs: readonly Cost[]): number[] => costs.map((cost) => cost[key]);
  const value = percentile(valuesOf(peer), 0.5);
  const against = { peer: { name: "Flux", value }, goal: { of: "median", atMost: value } } as const;
  return figureOf(name, key === "memoryAfter" ? "MB" : "ms", valuesOf(own), against);
}
