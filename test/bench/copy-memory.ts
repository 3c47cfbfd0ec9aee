import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { stateSecret } from "../../agent/features/failover/state-secret.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { COPY_FOLDER, COPY_PORT, STATE_SECRET } from "../../shared/kubernetes/agent-failover.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { clustersFor } from "../lab/demo/clusters.ts";
import { until } from "../lab/demo/stage.ts";
import { Undo } from "../lab/demo/undo.ts";
import { type BenchResult, figureOf, machine, percentile } from "./figures.ts";
import { manyObjects } from "./forty.ts";
import { memoryOf, soloSite } from "./solo-site.ts";

const NODES = 3;
const OBJECTS = 500;
const AGENT = join(import.meta.dirname, "../../dist/skerry-agent.js");
/** The least that a copy must do: it listens on a port, and watches the API server over TLS. */
const BARE_NODE = `http.createServer().listen(0, "127.0.0.1");
  const [url, ca] = process.argv.slice(1);
  https.get(url + "/version", { ca: fs.readFileSync(ca) }, (response) => response.resume());`;
/** Gives the program the files of a service account where a Pod has them. */
const AS_IN_POD = `account=/var/run/secrets/kubernetes.io/serviceaccount
  mount -t tmpfs none /var/run/ && mkdir -p $account && cp "$0"/* $account && exec "$@"`;

/**
 * The memory of the copies at a site with three nodes, next to that of the agent. All are idle, and
 * have one bundle of 500 objects. Only anonymous memory counts, because the kernel can evict the
 * pages of Node's binary, and processes on one node share them. It needs Linux with `unshare`.
 */
export async function copyMemory(args: string[]): Promise<BenchResult> {
  const { values } = parseArgs({ args, options: { seconds: { type: "string", default: "60" } } });
  const seconds = Number(values.seconds);
  const before = machine();
  const undo = new Undo();
  try {
    const [cluster] = (await clustersFor("real", undo)) as [Cluster];
    const site = await soloSite(cluster, { poll: "1h" });
    undo.add(() => site.stop());
    const digest = site.publish({ seq: 1, objects: manyObjects(OBJECTS), deadline: "300s" });
    await site.assign(digest, 1, { reportEvery: "60s" });
    const agent = site.start().pid;
    await until("the install", 300_000, async () => site.item()?.state === "committed");
    const copy = await startCopy(cluster, join(site.dir, "node"), undo);
    const bare = start(process.execPath, ["-e", BARE_NODE, cluster.server, cluster.caFile ?? ""], {}, undo);

    const samples = { agent: [] as number[], copy: [] as number[], bare: [] as number[] };
    for (let second = 0; second < seconds; second += 1) {
      await sleep(1000);
      if (second < seconds / 2) continue;
      samples.agent.push(memoryOf(agent).anonymous);
      samples.copy.push(NODES * memoryOf(copy).anonymous);
      samples.bare.push(NODES * memoryOf(bare).anonymous);
    }
    const ofAgent = percentile(samples.agent, 0.5);
    const figure = figureOf(`${NODES} copies`, "MB", samples.copy, {
      peer: { name: "the agent", value: ofAgent },
      limit: { name: `${NODES} processes of bare Node with TLS`, value: percentile(samples.bare, 0.5) },
      goal: { of: "median", atMost: ofAgent },
    });
    return { name: "copy-memory", machine: before, runs: samples.copy.length, figures: [figure] };
  } finally {
    await undo.all();
  }
}

/** Returns the process ID once the copy has verified its files and is ready. */
async function startCopy(cluster: Cluster, dataDir: string, undo: Undo): Promise<number> {
  const [files, account] = [join(dataDir, COPY_FOLDER), join(dataDir, "account")];
  for (const folder of [files, account]) mkdirSync(folder, { recursive: true });
  const content = manyObjects(OBJECTS).map((object) => {
    const bytes = Buffer.from(JSON.stringify(object));
    writeFileSync(join(files, sha256Hex(bytes)), bytes);
    return sha256Hex(bytes);
  });
  const { namespace } = STATE_SECRET;
  const { secret } = stateSecret({ tables: {}, files: {}, images: [], content }, "bench", null);
  await ask(cluster, "POST", "/api/v1/namespaces", { metadata: { name: namespace } }, "application/json");
  await ask(cluster, "POST", `/api/v1/namespaces/${namespace}/secrets`, secret, "application/json");

  copyFileSync(cluster.agentTokenFile, join(account, "token"));
  copyFileSync(cluster.caFile ?? "", join(account, "ca.crt"));
  const { hostname, port } = new URL(cluster.server);
  const env = { KUBERNETES_SERVICE_HOST: hostname, KUBERNETES_SERVICE_PORT: port };
  const command = ["sh", "-c", AS_IN_POD, account, process.execPath, AGENT, "copy", dataDir];
  const pid = start("unshare", ["--map-root-user", "--mount", ...command], env, undo);
  const isReady = async () => (await fetch(`http://127.0.0.1:${COPY_PORT}/readyz`).catch(() => null))?.ok === true;
  await until("the copy", 60_000, isReady);
  return pid;
}

function start(program: string, args: string[], env: Record<string, string>, undo: Undo): number {
  const child = spawn(program, args, { env: { ...process.env, ...env }, stdio: ["ignore", "ignore", "inherit"] });
  const ended = once(child, "exit");
  undo.add(async () => {
    child.kill("SIGKILL");
    await ended;
  });
  return child.pid ?? 0;
}
