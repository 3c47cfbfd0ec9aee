import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import type { EventBatch } from "../../shared/contract/messages/event.ts";
import type { Answer } from "../../shared/contract/messages/protocol.ts";
import type { Report } from "../../shared/contract/messages/report.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { formatEd25519 } from "../../shared/crypto/ssh-private-key.ts";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { imagesOf, pinnedDigest } from "../../shared/render/images.ts";
import { recordBranch } from "../../shared/source/source.ts";
import type { Cluster } from "../lab/demo/cluster.ts";
import { type Program, startProgram } from "../lab/demo/program.ts";
import { commitFiles, createRepository, type Files } from "../lab/git/repository.ts";
import { startGitServer } from "../lab/git/server.ts";
import { commitToMirror } from "../lab/mirror/folder.ts";
import { startStaticServer } from "../lab/mirror/server.ts";
import { soloHub } from "../lab/solo/hub.ts";
import { filesOfBundle, keys, signedBundle, signedFiles, signedRoot, signedSite } from "../support/fleet.ts";
import { cpuOf, cpuOfEndedChildren } from "./processor-time.ts";

const DIST = join(import.meta.dirname, "../../dist");
const SOURCES = { git: gitServerSource, mirror: mirrorSource, folder: folderSource };

/** An agent with a Git server, a broker and a minimal hub that acknowledges everything. */
export interface SoloSite {
  dir: string;
  dataDir: string;
  config: string;
  agentLog: string;
  hubUrl: string;
  /** Asks for the diff of a prepared version. */
  askDiff(diff: string): Promise<void>;
  answers: Answer[];
  /** All received messages, in order. */
  reports: Report[];
  batches: EventBatch[];
  /** Events without duplicates. */
  events: EventBatch["events"];
  publish(version: Published): string;
  assign(digest: string, seq: number, options?: { reportEvery?: string; back?: boolean }): Promise<void>;
  /** Assigns versions of several bundles in one set. */
  assignAll(
    versions: readonly { bundle: string; digest: string; seq: number; mode?: "run" | "prepare" }[],
    options?: { reportEvery?: string },
  ): Promise<void>;
  /** Commits other files to the source. */
  commit(branch: string, files: Files, subject: string): void;
  /** How many requests the source has answered. */
  requests(): number;
  start(script?: string, args?: readonly string[]): Program;
  /** Stops hub and source. Disk and cluster remain. */
  goDark(): Promise<void>;
  /** The bundle `pos` in the newest report. */
  item(): Report["items"][number] | undefined;
  stop(): Promise<void>;
}

interface Published {
  /** Default `pos`. */
  bundle?: string;
  seq: number;
  objects: readonly KubeObject[];
  deadline?: string;
  more?: Partial<BundleManifest>;
}

export interface SoloOptions {
  /** The bundles of the site record. */
  bundles?: string[];
  /** The kinds that the root allows the bundles. */
  kinds?: string[];
  /** The poll interval. */
  poll?: string;
  /** The kind of the source. A folder saves the process of a Git server. */
  from?: keyof typeof SOURCES;
  /** The address of a second source. */
  mirror?: string;
  /** Of the agent. */
  env?: Record<string, string>;
}

export async function soloSite(
  cluster: Cluster,
  { poll = "1s", bundles, kinds = ["*"], from = "git", mirror, env }: SoloOptions = {},
): Promise<SoloSite> {
  const dir = mkdtempSync(join(tmpdir(), "skerry-solo-"));
  const source = await SOURCES[from](join(dir, from === "git" ? "served" : "mirror"));
  const hub = await soloHub();
  const root = signedRoot({
    hubs: [{ url: hub.url, ca: "" }],
    bundles: [{ pattern: "pos*", keys: ["pos"], threshold: 1, epoch: 1, namespaces: ["*"], kinds }],
  });
  source.commit("trust", signedFiles("root/1.json", root), "root");
  source.commit(
    recordBranch(sha256Hex(Buffer.from("s-1"))),
    signedFiles("sites/s-1.json", signedSite(bundles === undefined ? {} : { bundles })),
    "s-1",
  );

  const dataDir = join(dir, "data");
  mkdirSync(dataDir);
  writeFileSync(join(dataDir, "report.key"), formatEd25519(keys.report, "s-1"), { mode: 0o600 });
  writeFileSync(join(dir, "synced"), "");
  const config = join(dir, "agent.yaml");
  const { caFile, agentTokenFile } = cluster;
  writeFileSync(
    config,
    [
      "fleet: shops",
      "site: s-1",
      `dataDir: ${dataDir}`,
      `root: { digest: ${sha256Hex(root.body)} }`,
      `sources: [${source.line}${mirror === undefined ? "" : `, { mirror: "${mirror}" }`}]`,
      `poll: ${poll}`,
      `kube: { server: "${cluster.server}", tokenFile: ${agentTokenFile}${caFile === null ? "" : `, caFile: ${caFile}`} }`,
      "reconnect: { within: 0s, atMost: 2s }",
      `clock: { syncedFile: ${join(dir, "synced")} }`,
      'page: { listen: "127.0.0.1:0" }',
      "",
    ].join("\n"),
  );
  const agentLog = join(dir, "agent.log");
  const running: Program[] = [];
  let number = 0;
  let asked = 0;
  let up = true;
  const goDark = async () => {
    if (!up) return;
    up = false;
    await Promise.all([source.stop(), hub.close()]);
  };
  return {
    dir,
    dataDir,
    config,
    agentLog,
    hubUrl: hub.url,
    askDiff: (diff) => {
      asked += 1;
      return hub.send("down/ask", { id: `ask-${asked}`, deadline: "2099-01-01T00:00:00Z", what: "diff", diff });
    },
    answers: hub.answers,
    reports: hub.reports,
    batches: hub.batches,
    events: hub.events,
    publish: ({ bundle = "pos", seq, objects, deadline = "60s", more = {} }) => {
      const images = objects.flatMap(imagesOf).map(({ image }) => ({ ref: image, digest: pinnedDigest(image) ?? "" }));
      const made = signedBundle({ name: bundle, seq, images, health: { holdFor: "0", deadline }, ...more }, objects);
      source.commit(`bundles/${bundle}`, filesOfBundle(made), `1.${seq - 1}.0`);
      return made.digest;
    },
    assign: async (digest, seq, { reportEvery = "1s", back = false } = {}) => {
      number += 1;
      const item = {
        bundle: "pos",
        version: `1.${seq - 1}.0`,
        digest,
        pair: [1, seq],
        record: 1,
        mode: "run",
        run: "bench",
        wave: "all",
        values: {},
        reportEvery,
        ...(back ? { back } : {}),
      };
      const expires = "2099-01-01T00:00:00Z";
      const set = { fleet: "shops", site: "s-1", term: 1, number, root: 1, expires, items: [item] };
      await hub.send("down/assign", set, { retain: true });
    },
    assignAll: async (versions, { reportEvery = "1s" } = {}) => {
      number += 1;
      const items = versions.map(({ bundle, digest, seq, mode = "run" }) => {
        const version = `1.${seq - 1}.0`;
        const rest = { record: 1, mode, run: "bench", wave: "all", values: {}, reportEvery };
        return { bundle, version, digest, pair: [1, seq], ...rest };
      });
      const set = { fleet: "shops", site: "s-1", term: 1, number, root: 1, expires: "2099-01-01T00:00:00Z", items };
      await hub.send("down/assign", set, { retain: true });
    },
    commit: (branch, files, subject) => source.commit(branch, files, subject),
    requests: source.requests,
    start: (script = join(DIST, "skerry-agent.js"), args = ["run", "--config", config]) => {
      const program = startProgram("the agent", script, args, agentLog, env);
      running.push(program);
      return program;
    },
    goDark,
    item: () => hub.reports.at(-1)?.items[0],
    stop: async () => {
      await Promise.all(running.map((program) => program.stop()));
      await goDark();
      rmSync(dir, { recursive: true, force: true });
    },
  };
}

interface FilledSource {
  /** As in a configuration. */
  line: string;
  commit(branch: string, files: Files, subject: string): void;
  requests(): number;
  stop(): Promise<void>;
}

async function gitServerSource(served: string): Promise<FilledSource> {
  mkdirSync(served);
  const bare = createRepository(served, "fleet.git");
  const git = await startGitServer({ root: served });
  commitFiles(bare, "main", { "README.md": "fleet\n" }, "fleet");
  return {
    line: `{ git: "${git.url}/fleet.git" }`,
    commit: (branch, files, subject) => commitFiles(bare, branch, files, subject),
    requests: () => git.served.requests,
    stop: () => git.stop(),
  };
}

function folderSource(folder: string): FilledSource {
  return {
    line: `{ directory: "${folder}" }`,
    commit: (branch, files, subject) => commitToMirror(folder, branch, files, subject),
    requests: () => 0,
    stop: async () => rmSync(folder, { recursive: true, force: true }),
  };
}

async function mirrorSource(folder: string): Promise<FilledSource> {
  const server = await startStaticServer(folder);
  return {
    ...folderSource(folder),
    line: `{ mirror: "${server.url}" }`,
    requests: () => server.requests.length,
    stop: () => server.stop(),
  };
}

/** Resident memory of a process in MB: now, at its peak, and the part that no file backs. */
export function memoryOf(pid: number): { now: number; peak: number; anonymous: number } {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  const read = (name: string) => Number(new RegExp(`^${name}:\\s+(\\d+) kB`, "m").exec(status)?.[1] ?? 0) / 1000;
  return { now: read("VmRSS"), peak: read("VmHWM"), anonymous: read("RssAnon") };
}

export function childrenOf(pid: number): number[] {
  const lists = globSync(`/proc/${pid}/task/*/children`).map((file) => readFileSync(file, "utf8"));
  if (lists.length === 0) throw new Error(`the kernel does not list the children of process ${pid}`);
  return (lists.join(" ").match(/\d+/g) ?? []).map(Number);
}

/** Returns the processor time of a process and of its running and ended children, in ms. */
export function cpuWithChildren(pid: number): number {
  return childrenOf(pid).reduce((sum, child) => sum + cpuOf(child), cpuOf(pid) + cpuOfEndedChildren(pid));
}
