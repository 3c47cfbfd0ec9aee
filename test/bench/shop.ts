import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { Cluster } from "../lab/demo/cluster.ts";
import { realClusters } from "../lab/demo/clusters.ts";
import { until } from "../lab/demo/stage.ts";
import { Undo } from "../lab/demo/undo.ts";
import { releasedPrograms } from "../support/released-programs.ts";
import { TREE } from "./checkout.ts";
import { type BenchResult, type Figure, figureOf, machine, percentile } from "./figures.ts";
import { manyObjects } from "./forty.ts";
import { exactCpuOf } from "./processor-time.ts";
import { addForeignObjects, BUNDLES, changeStatus, objectsOf } from "./shop-objects.ts";
import { childrenOf, memoryOf, type SoloSite, soloSite } from "./solo-site.ts";

const RELEASE = "0.6.0";
const CHANGES_A_SECOND = 6;
/** After an install, the agent collects its garbage, and the child process of the download ends. */
const SETTLE_MS = 45_000;
const INSTALL_MS = 900_000;

export const SHOP_HELP = `npm run bench -- shop [--seconds N] [--json]    N: 180 by default

Runs the agent of this tree and the released agent ${RELEASE} at the same time, each on its own Kubernetes,
with a hub and a Git server that it polls each minute. The shop has twelve bundles of 25 objects,
among them 21 large CRDs, and 3,000 objects of no bundle. The bench measures:

  at rest          for N seconds
  foreign Pods     for N seconds, while 30 Pods of no bundle in the namespace of the bundles change
                   their status ${CHANGES_A_SECOND} times a second in all
  first download   the bytes that a new agent writes to the disk until it has committed 500 objects
`;

interface Shop {
  cluster: Cluster;
  script: string;
  foreignPods: string[];
}

interface Period {
  cpuMs: number;
  /** How often the main thread woke up. */
  wakeups: number;
  /** The median of the resident memory, in MB. */
  memory: number;
}

/** The measurements that `SHOP_HELP` names. */
export async function shop(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({ args, options: { seconds: { type: "string", default: "180" } } });
  const seconds = Number(values.seconds);
  if (!Number.isInteger(seconds) || seconds < 1) throw new Error(`usage: ${SHOP_HELP}`);
  const before = machine();
  const undo = new Undo();
  try {
    const scripts = [join(TREE, "dist"), releasedPrograms(RELEASE, undo)].map((dir) => join(dir, "skerry-agent.js"));
    const shops = await Promise.all(
      (await realClusters(2, undo)).map(async (cluster, index): Promise<Shop> => {
        return { cluster, script: scripts[index] ?? "", foreignPods: await addForeignObjects(cluster) };
      }),
    );
    const { rest, changing } = await runShops(shops, seconds);
    const written = await Promise.all(shops.map(firstDownload));
    const of = (periods: readonly Period[], key: keyof Period) => periods.map((period) => period[key]);
    const wakeups = of(rest, "wakeups").map((count) => (60 * count) / seconds);
    const figures = [
      compared(`processor time in ${seconds} s at rest`, "ms", of(rest, "cpuMs"), 0.5),
      compared("  wake-ups of the main thread", "a minute", wakeups),
      compared("the same while Pods of no bundle change", "ms", of(changing, "cpuMs"), 0.5),
      compared("written by a first download and apply of 500 objects", "B", written, 0.3),
      compared("resident memory at rest", "MB", of(rest, "memory"), 1),
      compared("  while Pods of no bundle change", "MB", of(changing, "memory")),
    ];
    return { name: "shop", machine: before, runs: 1, figures };
  } finally {
    await undo.all();
  }
}

/** `share` is the goal, as a multiple of the released agent's value. */
function compared(name: string, unit: Figure["unit"], [own = 0, value = 0]: readonly number[], share?: number): Figure {
  const goal = share === undefined ? {} : { goal: { of: "median", atMost: share * value } as const };
  return figureOf(name, unit, [own], { peer: { name: RELEASE, value }, ...goal });
}

async function runShops(shops: readonly Shop[], seconds: number): Promise<{ rest: Period[]; changing: Period[] }> {
  const undo = new Undo();
  try {
    const pids = await Promise.all(shops.map((each) => installBundles(each, undo)));
    await setTimeout(SETTLE_MS);
    const measureAll = () => Promise.all(pids.map((pid) => measure(pid, seconds)));
    const rest = await measureAll();
    const [changing] = await Promise.all([measureAll(), changePods(shops, seconds)]);
    return { rest, changing };
  } finally {
    await undo.all();
  }
}

/** Returns the id of the agent's process. */
async function installBundles({ cluster, script }: Shop, undo: Undo): Promise<number> {
  const kinds = ["*", "CustomResourceDefinition.apiextensions.k8s.io"];
  const site = await soloSite(cluster, { poll: "1m", bundles: [...BUNDLES], kinds });
  undo.add(() => site.stop());
  const versions = BUNDLES.map((bundle) => {
    return { bundle, seq: 1, digest: site.publish({ bundle, seq: 1, objects: objectsOf(bundle), deadline: "900s" }) };
  });
  await site.assignAll(versions, { reportEvery: "6h" });
  const { pid } = site.start(script);
  await untilCommitted(site, BUNDLES.length);
  return pid;
}

async function untilCommitted({ reports }: SoloSite, bundles: number): Promise<void> {
  const committed = () => reports.at(-1)?.items.filter(({ state }) => state === "committed") ?? [];
  await until("the install", INSTALL_MS, async () => committed().length === bundles);
}

async function measure(pid: number, seconds: number): Promise<Period> {
  const wakeups = () => counterOf(`/proc/${pid}/status`, "voluntary_ctxt_switches");
  const before = { cpuMs: exactCpuOf(pid), wakeups: wakeups() };
  const memory: number[] = [];
  while (memory.length < seconds) {
    await setTimeout(1_000);
    memory.push(memoryOf(pid).now);
  }
  return {
    cpuMs: exactCpuOf(pid) - before.cpuMs,
    wakeups: wakeups() - before.wakeups,
    memory: percentile(memory, 0.5),
  };
}

/** All clusters get the same changes, even if the machine is too slow for the full rate. */
async function changePods(shops: readonly Shop[], seconds: number): Promise<void> {
  const startedAt = performance.now();
  for (let number = 0; performance.now() < startedAt + seconds * 1000; number += 1) {
    await Promise.all(
      shops.map(({ cluster, foreignPods }) =>
        changeStatus(cluster, foreignPods[number % foreignPods.length] ?? "", number),
      ),
    );
    await setTimeout(Math.max(0, startedAt + (1000 * (number + 1)) / CHANGES_A_SECOND - performance.now()));
  }
}

/** Returns the bytes that a new agent and its Git process write to the disk. */
async function firstDownload({ cluster, script }: Shop): Promise<number> {
  const site = await soloSite(cluster, { poll: "1m" });
  try {
    await site.assign(site.publish({ seq: 1, objects: manyObjects(500), deadline: "900s" }), 1, { reportEvery: "6h" });
    const { pid } = site.start(script);
    await untilCommitted(site, 1);
    // The kernel adds the bytes of a child process to those of its parent when the child has ended.
    await until("the end of the Git process", INSTALL_MS, async () => childrenOf(pid).length === 0);
    const bytes = counterOf(`/proc/${pid}/io`, "write_bytes");
    if (bytes === 0) throw new Error(`${site.dir} is not on a disk: set TMPDIR to a folder that is`);
    return bytes;
  } finally {
    await site.stop();
  }
}

function counterOf(file: string, name: string): number {
  return Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(readFileSync(file, "utf8"))?.[1]);
}
