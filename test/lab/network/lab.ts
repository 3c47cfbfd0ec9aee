import { execFile } from "node:child_process";
import { once } from "node:events";
import { existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { dirname, join } from "node:path";
import { pipeline } from "node:stream";
import type { Status } from "../../../agent/status/status.ts";
import { type JsonObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { SerialQueue } from "../../../shared/process/serial-queue.ts";
import { type Patience, waitUntil } from "../../support/wait.ts";
import { ask } from "../demo/cluster.ts";
import { type Program, startProgram } from "../demo/program.ts";
import type { Undo } from "../demo/undo.ts";
import { createRepository } from "../git/repository.ts";
import { startGitServer } from "../git/server.ts";
import { startLabCluster } from "../kube/cluster.ts";
import { HUB_HOST, type Internet, startInternet } from "./internet.ts";
import { type NetworkOptions, ShopNetwork } from "./shop-network.ts";

const DIST = join(import.meta.dirname, "../../../dist");
const AGENT = join(DIST, "skerry-agent.js");
const API_PORT = 6443;
/** On a bad line, several attempts in a row may time out. */
export const ON_ANY_LINE: Required<Patience> = { withinMs: 400_000, everyMs: 500 };

type Env = Record<string, string>;

/** A fleet of `skerry init`, whose built hub listens on port 443 in the lab's internet. */
export interface NetworkLab {
  internet: Internet;
  /** Runs `skerry` in the fleet repository, one command at a time. Rejects if it fails. */
  skerry(...args: string[]): Promise<string>;
  /** Runs `skerry` in the network of a shop, which does not reach the Git server. */
  skerryAt(shop: LabShop, ...args: string[]): Promise<string>;
  /** Writes a file of the fleet repository. */
  put(path: string, text: string): void;
  /** Releases the bundle `pos`, whose ConfigMap has this greeting. */
  release(greeting: string): Promise<void>;
  addShop(id: string, network: NetworkOptions): Promise<LabShop>;
  /** Returns the last lines of all logs, for a failed test. */
  logs(): string;
}

/** A machine in its own network, with the built agent and an in-memory cluster. */
export interface LabShop {
  network: ShopNetwork;
  dataDir: string;
  /** Writes the join file with these flags of `join create`, and a configuration with more lines. */
  prepare(flags?: readonly string[], config?: string): Promise<void>;
  /** Starts the agent, or restarts it. */
  start(env?: Env): Promise<void>;
  /** Waits until the machine has asked to join, accepts it, and waits until it is connected. */
  accept(): Promise<void>;
  status(): Promise<Status>;
  /** Reads the greeting from the cluster. */
  greeting(): Promise<unknown>;
  kube(method: string, path: string, body?: object): Promise<JsonObject>;
  /** Runs a command at the machine. */
  run(command: readonly string[], env?: Env): Promise<Outcome>;
  /** Runs a command of `skerry-agent` with the site's configuration. */
  agent(args: readonly string[], env?: Env): Promise<Outcome>;
}

interface Outcome {
  code: unknown;
  out: string;
  err: string;
}

function run([program = "", ...args]: readonly string[], cwd: string, env: Env = {}): Promise<Outcome> {
  return new Promise((resolve) =>
    execFile(program, args, { cwd, env: { ...process.env, ...env } }, (error, out, err) =>
      resolve({ code: error === null ? 0 : error.code, out, err }),
    ),
  );
}

export async function startNetworkLab(undo: Undo): Promise<NetworkLab> {
  const internet = await startInternet(undo);
  const { folder } = internet;
  const checkout = join(folder, "shops");
  const commands = new SerialQueue();
  const skerry = async (place: readonly string[], args: readonly string[]): Promise<string> => {
    const command = [...place, process.execPath, join(DIST, "skerry.js"), ...args];
    const { code, out, err } = await commands.run(() => run(command, checkout, { HOME: folder }));
    if (code !== 0) throw new Error(`skerry ${args.join(" ")} failed: ${out}${err}`);
    return out;
  };
  let shops = 0;
  const lab: NetworkLab = {
    internet,
    skerry: (...args) => skerry([], args),
    skerryAt: (shop, ...args) => skerry(shop.network.atMachine, args),
    put: (path, text) => {
      mkdirSync(dirname(join(checkout, path)), { recursive: true });
      writeFileSync(join(checkout, path), text);
    },
    release: async (greeting) => {
      const metadata = { name: "till", namespace: "shop" };
      lab.put(
        "bundles/pos/till.yaml",
        JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata, data: { greeting } }),
      );
      if (!existsSync(join(checkout, "rollouts/pos.yaml")))
        lab.put("rollouts/pos.yaml", "kind: Rollout/v1\nbundle: pos\nversion: 0.1.0\nsites: {}\nwaves: []\n");
      await lab.skerry("release", "pos");
    },
    addShop: async (id, options) => {
      shops += 1;
      const network = new ShopNetwork(internet, shops);
      await network.start(options);
      undo.add(() => network.remove());
      return openShop(id, network, lab, undo);
    },
    logs: () =>
      globSync(join(folder, "{*,squid*/access}.log"))
        .map((file) => `----- ${file}\n${readFileSync(file, "utf8").split("\n").slice(-10).join("\n")}`)
        .join("\n"),
  };
  await startFleet(lab, undo);
  return lab;
}

async function startFleet({ internet: { folder }, skerry }: NetworkLab, undo: Undo): Promise<void> {
  writeFileSync(join(folder, ".gitconfig"), "[user]\nname = Ada\nemail = ada@example.com\n");
  await run(["git", "clone", createRepository(folder, "shops.git")], folder);
  const git = await startGitServer({ root: folder });
  undo.add(() => git.stop());
  await skerry("init", "--hub", `${HUB_HOST}:443`, "--git", `${git.url}/shops.git`);
  const config = join(folder, ".config/skerry/fleets/shops/hub/hub.yaml");
  const hub = startProgram(
    "the hub",
    join(DIST, "skerry-hub.js"),
    ["run", "--config", config],
    join(folder, "hub.log"),
  );
  undo.add(() => hub.stop());
  await hub.line(({ msg }) => msg === "ready", ON_ANY_LINE.withinMs);
}

async function openShop(id: string, network: ShopNetwork, lab: NetworkLab, undo: Undo): Promise<LabShop> {
  const { folder } = lab.internet;
  const config = join(folder, `${id}.yaml`);
  let agent: Program | undefined;
  const until = (what: string, holds: (status: Status) => boolean | undefined): Promise<unknown> =>
    waitUntil(() => shop.status().then(holds, () => false), `${id} ${what}`, ON_ANY_LINE);
  const shop: LabShop = {
    network,
    dataDir: join(folder, id),
    kube: await startCluster(network, join(folder, `${id}.token`), undo),
    prepare: async (flags = [], more = "") => {
      await lab.skerry("join", "create", id, ...flags);
      const lines = [
        `join: shops/joins/${id}/${id}.yaml`,
        `dataDir: ${id}`,
        `kube: { server: "http://${network.testAddress}:${API_PORT}", tokenFile: ${id}.token }`,
        'page: { listen: "0.0.0.0:9464" }',
        "reconnect: { within: 0s, atMost: 5s }",
      ];
      writeFileSync(config, [...lines, more].join("\n"));
    },
    start: async (env = {}) => {
      await agent?.stop();
      const node = [...network.atMachine, process.execPath];
      agent = startProgram(id, AGENT, ["run", "--config", config], join(folder, `${id}.log`), env, node);
    },
    accept: async () => {
      await until("asks to join", ({ joining }) => joining?.message.includes("an operator must accept"));
      await lab.skerry("site", "accept", "--batch", id, "--push");
      await until("is connected", ({ hub }) => hub?.connected);
    },
    status: async () => (await (await fetch(`http://${network.machineAddress}:9464/status.json`)).json()) as Status,
    greeting: async () =>
      objectAt(await shop.kube("GET", "/api/v1/namespaces/shop/configmaps/till"), "data")["greeting"],
    run: (command, env) => run([...network.atMachine, ...command], folder, env),
    agent: (args, env) => shop.run([process.execPath, AGENT, ...args, "--config", config], env),
  };
  undo.add(() => agent?.stop());
  return shop;
}

async function startCluster(
  { testAddress }: ShopNetwork,
  agentTokenFile: string,
  undo: Undo,
): Promise<LabShop["kube"]> {
  const { server, token, stop } = await startLabCluster({ hasNodes: true });
  undo.add(stop);
  writeFileSync(agentTokenFile, token);
  // The cluster listens only on loopback, which the machine cannot reach.
  const relay = createServer((socket) =>
    pipeline(socket, connect(Number(new URL(server).port), "127.0.0.1"), socket, () => {}),
  );
  await once(relay.listen(API_PORT, testAddress), "listening");
  undo.add(() => void relay.close());
  const cluster = { server, agentTokenFile, adminToken: token, caFile: null };
  const kube: LabShop["kube"] = async (method, path, body) =>
    (await ask(cluster, method, path, body, "application/json")).body as JsonObject;
  for (const name of ["shop", "skerry-system"])
    await kube("POST", "/api/v1/namespaces", { apiVersion: "v1", kind: "Namespace", metadata: { name } });
  return kube;
}
