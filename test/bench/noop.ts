import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { AGENT_USER } from "../k8s/sites.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { realClusters } from "../lab/demo/clusters.ts";
import { until } from "../lab/demo/stage.ts";
import { Undo } from "../lab/demo/undo.ts";
import { type BenchResult, figureOf, machine } from "./figures.ts";
import { manyObjects } from "./forty.ts";
import { cpuOf } from "./processor-time.ts";
import { soloSite } from "./solo-site.ts";

const FLOW = "skerry-bench";

/**
 * An idle agent with 500 objects on Kubernetes, with hub and source: its API requests (counted
 * by a FlowSchema), disk syncs and processor time.
 */
export async function noop(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({ args, options: { minutes: { type: "string", default: "10" } } });
  const minutes = Number(values.minutes);
  const before = machine();
  const undo = new Undo();
  try {
    const [cluster] = (await realClusters(1, undo)) as [Cluster];
    await countAgent(cluster);
    const site = await soloSite(cluster, { poll: "1m" });
    undo.add(() => site.stop());
    await site.assign(site.publish({ seq: 1, objects: manyObjects(500), deadline: "300s" }), 1, { reportEvery: "6h" });
    const agent = site.start();
    await until("the install", 300_000, async () => site.item()?.state === "committed");
    // Waits for the work after an install: acknowledgements, the backup, the end of the Git
    // process.
    await new Promise((resolve) => setTimeout(resolve, 90_000));
    const syncs = traceSyncs(agent.pid);
    const requests = await requestsOf(cluster);
    const cpu = cpuOf(agent.pid);
    const started = performance.now();
    await new Promise((resolve) => setTimeout(resolve, minutes * 60_000));
    const seconds = (performance.now() - started) / 1000;
    const asked = (await requestsOf(cluster)) - requests;
    const share = ((cpuOf(agent.pid) - cpu) / (1000 * seconds)) * 100;
    const synced = await syncs.stop();
    const figures = [
      figureOf("requests, open watches not counted", "requests", [asked], { goal: { of: "max", atMost: 0 } }),
      figureOf("processor time, of one core", "%", [share], { goal: { of: "max", atMost: 0.2 } }),
      // Without a counter the measurement fails.
      figureOf("fsyncs", "a minute", [synced === null ? Number.NaN : synced / (seconds / 60)], {
        goal: { of: "max", atMost: 1 },
      }),
    ];
    return { name: "noop", machine: before, runs: 1, figures };
  } finally {
    await undo.all();
  }
}

/** A FlowSchema for all requests of the agent, which the API server counts. */
async function countAgent(cluster: Cluster): Promise<void> {
  const schema = {
    apiVersion: "flowcontrol.apiserver.k8s.io/v1",
    kind: "FlowSchema",
    metadata: { name: FLOW },
    spec: {
      priorityLevelConfiguration: { name: "workload-low" },
      matchingPrecedence: 100,
      rules: [
        {
          subjects: [{ kind: "User", user: { name: AGENT_USER } }],
          resourceRules: [{ verbs: ["*"], apiGroups: ["*"], resources: ["*"], clusterScope: true, namespaces: ["*"] }],
          nonResourceRules: [{ verbs: ["*"], nonResourceURLs: ["*"] }],
        },
      ],
    },
  };
  const path = "/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas";
  const { status } = await ask(cluster, "POST", path, schema, "application/json");
  if (status !== 201) throw new Error(`the FlowSchema was answered with ${status}`);
}

/** Requests of the agent so far. A watch counts once. */
async function requestsOf(cluster: Cluster): Promise<number> {
  const { request } = await import("node:https");
  const text = await new Promise<string>((resolve, reject) => {
    const ca = cluster.caFile === null ? [] : [readFileSync(cluster.caFile)];
    const headers = { authorization: `Bearer ${cluster.adminToken}` };
    const call = request(new URL("/metrics", cluster.server), { ca, headers }, async (response) => {
      resolve((await response.toArray()).join(""));
    });
    call.on("error", reject);
    call.end();
  });
  const lines = text.split("\n").filter((line) => {
    return line.startsWith("apiserver_flowcontrol_dispatched_requests_total{") && line.includes(`"${FLOW}"`);
  });
  if (lines.length === 0) throw new Error("the server counts nothing of the agent");
  return lines.reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
}

/**
 * Counts syncs with `strace`, which adds a little processor time; null where it is not installed.
 */
function traceSyncs(pid: number): { stop(): Promise<number | null> } {
  const child = spawn("strace", ["-f", "-e", "trace=fsync,fdatasync,sync_file_range,msync", "-p", String(pid)]);
  let seen = "";
  let missing = false;
  child.on("error", () => {
    missing = true;
  });
  child.stderr.on("data", (chunk: Buffer) => {
    seen += chunk.toString();
  });
  return {
    stop: async () => {
      if (missing) return null;
      child.kill("SIGINT");
      await new Promise((resolve) => child.once("exit", resolve));
      return [...seen.matchAll(/\b(?:fsync|fdatasync|msync)\(/g)].length;
    },
  };
}
