import { setTimeout } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { Cluster } from "../lab/demo/cluster.ts";
import { clustersFor } from "../lab/demo/clusters.ts";
import { until } from "../lab/demo/stage.ts";
import { Undo } from "../lab/demo/undo.ts";
import { type BenchResult, figureOf, machine, percentile } from "./figures.ts";
import { manyObjects } from "./forty.ts";
import { childrenOf, memoryOf, soloSite } from "./solo-site.ts";

const GOAL_RATIO = 1.05;
/** After the install, the agent collects its garbage, and the child of the download ends. */
const SETTLE_MS = 30_000;
/** Much shorter than the life of a child. */
const SAMPLE_MS = 500;

interface Rest {
  /** Of the agent and its children, MB. */
  memory: number[];
  children: number;
  polls: number;
}

/**
 * Two idle agents at the same time, each with 500 objects and `poll: 1m`: one on a Git server and
 * one on a mirror. Their memory includes that of their children.
 */
export async function gitIdle(args: string[]): Promise<BenchResult> {
  const options = { seconds: { type: "string", default: "200" }, k8s: { type: "string", default: "real" } } as const;
  const { values } = parseArgs({ args, options });
  const seconds = Number(values.seconds);
  const before = machine();
  const undo = new Undo();
  try {
    const onGit = await installed("git", values.k8s, undo);
    const onMirror = await installed("mirror", values.k8s, undo);
    await setTimeout(SETTLE_MS);
    const [git, mirror] = await Promise.all([restOf(onGit, seconds), restOf(onMirror, seconds)]);
    const peer = { name: "on a mirror", value: percentile(mirror.memory, 0.5) };
    const figures = [
      figureOf("resident at rest on Git", "MB", git.memory, {
        peer,
        goal: { of: "median", atMost: GOAL_RATIO * peer.value },
      }),
      figureOf("polls in this time", "requests", [git.polls], { goal: { of: "min", atLeast: 1 } }),
      figureOf("children in this time", "processes", [git.children], { goal: { of: "max", atMost: 0 } }),
    ];
    return { name: "git-idle", machine: before, runs: seconds, figures };
  } finally {
    await undo.all();
  }
}

interface IdleAgent {
  pid: number;
  requests(): number;
}

async function installed(from: "git" | "mirror", where: string, undo: Undo): Promise<IdleAgent> {
  const [cluster] = (await clustersFor(where, undo)) as [Cluster];
  const site = await soloSite(cluster, { poll: "1m", from });
  undo.add(() => site.stop());
  const digest = site.publish({ seq: 1, objects: manyObjects(500), deadline: "300s" });
  await site.assign(digest, 1, { reportEvery: "60s" });
  const { pid } = site.start();
  await until("the install", 300_000, async () => site.item()?.state === "committed");
  return { pid, requests: site.requests };
}

async function restOf({ pid, requests }: IdleAgent, seconds: number): Promise<Rest> {
  const before = requests();
  const memory: number[] = [];
  const seen = new Set<number>();
  while (memory.length * SAMPLE_MS < seconds * 1000) {
    await setTimeout(SAMPLE_MS);
    const children = childrenOf(pid);
    for (const child of children) seen.add(child);
    memory.push([pid, ...children].reduce((sum, each) => sum + memoryOf(each).now, 0));
  }
  return { memory, children: seen.size, polls: requests() - before };
}
