import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { EventView, FleetView, RunView, SiteView } from "../../../shared/contract/api/fleet.ts";
import type { Delegation } from "../../../shared/contract/documents/root.ts";
import { freePort } from "../../support/free-port.ts";
import { waitUntil } from "../../support/wait.ts";
import { createRepository } from "../git/repository.ts";
import type { Cluster } from "./cluster.ts";
import { type Cable, layCable } from "./cut.ts";
import { type Fleet, makeFleet } from "./fleet.ts";
import { type Program, startProgram } from "./program.ts";
import type { Undo } from "./undo.ts";

const DIST = join(import.meta.dirname, "../../../dist");
/** Far more than a busy machine needs. */
const START_MS = 120_000;

/** A fleet of real processes that listen on 127.0.0.1. */
export interface Stage {
  dir: string;
  fleet: Fleet;
  sites: readonly Site[];
  hub: Hub;
  /** Adds a site. It is not started, and has no site record. */
  newSite(cluster: Cluster): Promise<Site>;
}

export interface Site {
  id: string;
  /** The folder of its `skerry-agent.js`, from the next start on. */
  programs: string;
  labels: Record<string, string>;
  cluster: Cluster;
  logFile: string;
  /** Empty before the first start. */
  reportKey: string;
  /** Cuts the connections to the Git server and to the hub. */
  cut(): void;
  mend(): void;
  start(): Promise<void>;
  kill(): Promise<void>;
  /** Kills the agent and deletes its data folder, as if the machine was replaced. */
  replace(cluster?: Cluster): Promise<void>;
}

export interface Hub {
  url: string;
  /** The folder of its `skerry-hub.js`, from the next start on. */
  programs: string;
  configFile: string;
  start(): Promise<void>;
  kill(): Promise<void>;
  view(): Promise<FleetView>;
  events(query?: string): Promise<EventView[]>;
}

export interface StageOptions {
  /** The folder of `skerry.js`, `skerry-agent.js` and `skerry-hub.js`. Default: `dist/`. */
  programs?: string;
  /** Other folders for the agents or the hub. */
  agentPrograms?: string;
  hubPrograms?: string;
  /** More lines of `hub.yaml`. */
  hubConfig?: readonly string[];
  /** The key `login` of `hub.yaml`. By default, a visitor sees the fleet with one click. */
  login?: object;
  /** File with the hub's shared token. */
  hubTokenFile?: string;
  clusters: readonly Cluster[];
  rollout: string;
  /** Default: only the one for `pos`. */
  delegations?: readonly Delegation[];
  /** Returns further labels for the record of a site. */
  labelsOf?(index: number): Record<string, string>;
  say(words: string): void;
  undo: Undo;
}

/** Starts the hub and all sites, and publishes the site records. */
export async function setStage(options: StageOptions): Promise<Stage> {
  const { programs = DIST, agentPrograms = programs, hubPrograms = programs, clusters, rollout, say, undo } = options;
  const { hubConfig = [], hubTokenFile, login = { required: false } } = options;
  const dir = mkdtempSync(join(tmpdir(), "skerry-demo-"));
  undo.add(() => rmSync(dir, { recursive: true, force: true }));
  const served = join(dir, "served");
  mkdirSync(served);
  const bare = createRepository(served, "fleet.git");
  const git = startProgram(
    "the Git server",
    join(import.meta.dirname, "../git/main.ts"),
    ["--root", served],
    join(dir, "git.log"),
  );
  undo.add(() => git.stop());
  const gitUrl = `${String((await git.line((entry) => typeof entry["url"] === "string", START_MS))["url"])}/fleet.git`;
  // The hub needs fixed ports, because it must have the same ones after a restart.
  const [mqttPort, httpPort] = [await freePort(), await freePort()];
  const fleet = await makeFleet({
    dir: join(dir, "fleet"),
    bare,
    url: gitUrl,
    hubUrl: `mqtt://127.0.0.1:${mqttPort}`,
    skerry: join(programs, "skerry.js"),
    rollout,
    ...(options.delegations && { delegations: options.delegations }),
  });
  say(`fleet repository with a signed root: ${gitUrl}`);
  const hub = makeHub({
    programs: hubPrograms,
    more: [`login: ${JSON.stringify(login)}`, ...hubConfig],
    tokenFile: hubTokenFile,
    dir,
    gitUrl,
    fleet,
    mqttPort,
    httpPort,
  });
  undo.add(() => hub.stop());
  const gitPort = Number(new URL(gitUrl).port);
  const syncedFile = join(dir, "clock-is-synced");
  writeFileSync(syncedFile, "");
  const sites: Site[] = [];
  const newSite = async (cluster: Cluster) => {
    const place = { dir, index: sites.length, cluster, gitPort, mqttPort, fleet, syncedFile };
    const site = await makeSite({ programs: agentPrograms, ...place });
    Object.assign(site.labels, options.labelsOf?.(sites.length));
    undo.add(() => site.stop());
    sites.push(site);
    return site;
  };
  for (const cluster of clusters) await newSite(cluster);
  await Promise.all(sites.map((site) => site.start()));
  say(`agents started: ${sites.length}, each with its own report key`);
  for (const site of sites) await fleet.signSite(site);
  await fleet.publishTrust();
  say(`site records signed and published: ${sites.length}`);
  await hub.start();
  return { dir, fleet, sites, hub, newSite };
}

function makeHub(options: {
  programs: string;
  more: readonly string[];
  tokenFile: string | undefined;
  dir: string;
  gitUrl: string;
  fleet: Fleet;
  mqttPort: number;
  httpPort: number;
}): Hub & { stop(): Promise<void> } {
  const { programs, more, tokenFile, dir, gitUrl, fleet, mqttPort, httpPort } = options;
  const config = join(dir, "hub.yaml");
  writeFileSync(
    config,
    [
      "fleet: demo",
      `dataDir: ${join(dir, "hub")}`,
      `root: { digest: ${fleet.rootDigest} }`,
      `repository: { git: "${gitUrl}" }`,
      "poll: 1s",
      `assignKey: ${join(fleet.keys, "assign")}`,
      `mqtt: { host: 127.0.0.1, port: ${mqttPort} }`,
      `http: { host: 127.0.0.1, port: ${httpPort}${tokenFile === undefined ? "" : `, tokenFile: ${tokenFile}`} }`,
      ...more,
      "",
    ].join("\n"),
  );
  const url = `http://127.0.0.1:${httpPort}`;
  let program: Program | null = null;
  const get = async (path: string): Promise<unknown> => {
    const response = await fetch(`${url}${path}`);
    if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
    return response.json();
  };
  const hub: Hub & { stop(): Promise<void> } = {
    url,
    programs,
    configFile: config,
    start: async () => {
      program = startProgram(
        "the hub",
        join(hub.programs, "skerry-hub.js"),
        ["run", "--config", config],
        join(dir, "hub.log"),
      );
      await program.line((entry) => entry["msg"] === "ready", START_MS);
    },
    kill: async () => program?.kill(),
    stop: async () => program?.stop(),
    view: async () => (await get("/api/v1/fleet")) as FleetView,
    events: async (query = "limit=200") => ((await get(`/api/v1/events?${query}`)) as { events: EventView[] }).events,
  };
  return hub;
}

async function makeSite(options: {
  programs: string;
  dir: string;
  index: number;
  cluster: Cluster;
  gitPort: number;
  mqttPort: number;
  fleet: Fleet;
  syncedFile: string;
}): Promise<Site & { stop(): Promise<void> }> {
  const { programs, dir, index, gitPort, mqttPort, fleet, syncedFile } = options;
  const id = `s-${index + 1}`;
  const toGit: Cable = await layCable(() => gitPort);
  const toHub: Cable = await layCable(() => mqttPort);
  const config = join(dir, `${id}.yaml`);
  const logFile = join(dir, `${id}.log`);
  const dataDir = join(dir, id);
  const configFor = ({ server, agentTokenFile, caFile }: Cluster) =>
    [
      "fleet: demo",
      `site: ${id}`,
      `dataDir: ${dataDir}`,
      `root: { digest: ${fleet.rootDigest} }`,
      `sources: [{ git: "http://127.0.0.1:${toGit.port}/fleet.git" }]`,
      "poll: 1s",
      `kube: { server: "${server}", tokenFile: ${agentTokenFile}${caFile === null ? "" : `, caFile: ${caFile}`} }`,
      `hub: { url: "mqtt://127.0.0.1:${toHub.port}" }`,
      "reconnect: { within: 0s, atMost: 2s }",
      "keepalive: 5s",
      `clock: { syncedFile: ${syncedFile} }`,
      'page: { listen: "127.0.0.1:0" }',
      "",
    ].join("\n");
  let program: Program | null = null;
  const site: Site & { stop(): Promise<void> } = {
    id,
    programs,
    labels: { ring: index === 0 ? "lab" : "shop", region: index % 2 === 0 ? "north" : "south" },
    cluster: options.cluster,
    logFile,
    reportKey: "",
    cut: () => {
      toGit.cut();
      toHub.cut();
    },
    mend: () => {
      toGit.mend();
      toHub.mend();
    },
    start: async () => {
      writeFileSync(config, configFor(site.cluster));
      program = startProgram(
        `agent ${id}`,
        join(site.programs, "skerry-agent.js"),
        ["run", "--config", config],
        logFile,
      );
      if (site.reportKey !== "") return;
      const entry = await program.line((entry) => typeof entry["reportKey"] === "string", START_MS);
      site.reportKey = String(entry["reportKey"]);
    },
    kill: async () => program?.kill(),
    replace: async (cluster = site.cluster) => {
      await program?.kill();
      rmSync(dataDir, { recursive: true });
      site.cluster = cluster;
      site.reportKey = "";
    },
    stop: async () => {
      await program?.stop();
      await Promise.all([toGit.stop(), toHub.stop()]);
    },
  };
  return site;
}

export function siteOf(view: FleetView, id: string): SiteView | undefined {
  return view.sites.find((site) => site.id === id);
}

export function lastRun(view: FleetView): RunView | undefined {
  return view.runs.at(-1);
}

/** Repeats a check until it returns a value. The error of a timeout has the last result. */
export async function until<T>(
  title: string,
  withinMs: number,
  check: () => Promise<T | null | undefined | false>,
): Promise<T> {
  let last = "the check failed";
  const look = async () => {
    try {
      return await check();
    } catch (error) {
      last = String(error);
      return null;
    }
  };
  return await waitUntil(look, () => `${title} (${last})`, { withinMs });
}
