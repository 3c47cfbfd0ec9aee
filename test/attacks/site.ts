import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { readConfig } from "../../agent/config.ts";
import { runAgent } from "../../agent/main.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import type { Assignment } from "../../shared/contract/messages/assignment.ts";
import type { SiteEvent } from "../../shared/contract/messages/event.ts";
import type { Report, ReportItem } from "../../shared/contract/messages/report.ts";
import { formatAgeIdentity } from "../../shared/crypto/age-key.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { formatEd25519 } from "../../shared/crypto/ssh-private-key.ts";
import type { PrivateKey } from "../../shared/crypto/ssh-public-key.ts";
import { noJournal, type SignedDocument } from "../../shared/ports.ts";
import { recordBranch } from "../../shared/source/source.ts";
import { ask } from "../lab/demo/cluster.ts";
import { commitFiles, createRepository } from "../lab/git/repository.ts";
import { type GitServer, startGitServer } from "../lab/git/server.ts";
import { type LabCluster, startLabCluster } from "../lab/kube/cluster.ts";
import { type SoloHub, soloHub } from "../lab/solo/hub.ts";
import { JumpingClock } from "../support/clock.ts";
import {
  configMap,
  filesOfBundle,
  keys,
  type SignedBundle,
  signedBundle,
  signedFiles,
  signedRoot,
  signedSite,
} from "../support/fleet.ts";
import { GIT_CHILD } from "../support/git-child.ts";
import { box } from "../support/secrets.ts";
import { waitFor, waitUntil } from "../support/wait.ts";

/**
 * A whole agent as its program runs it (`runAgent`), with sources over HTTP, a hub over a real
 * broker, and the lab's Kubernetes API. The tests control the Git server, the broker and all keys,
 * and check the cluster and what the site reports.
 */
export interface AttackedSite {
  hub: SoloHub;
  git: GitServer;
  cluster: LabCluster;
  dataDir: string;
  /** The agent's configuration file. */
  config: string;
  /** Log lines of all levels, as JSON. */
  logged: string[];
  /** The agent's clock. `ahead` is added to its wall clock only, in ms. */
  clock: JumpingClock & { ahead: number };
  owner: Owner;
  /** The pinned root. */
  root: SignedDocument;
  /**
   * Sends an assignment set that runs these bundles with site record 1. `changes` apply to the set
   * and to each item.
   */
  assign(
    bundle: SignedBundle,
    changes?: SetChanges & Partial<Assignment>,
    others?: readonly SignedBundle[],
  ): Promise<void>;
  /** The greeting in a config map of the cluster; null where the config map does not exist. */
  greeting(configMap?: string): Promise<string | null>;
  /** A request to the API server as administrator. */
  kube(
    method: string,
    path: string,
    body?: unknown,
    type?: string,
  ): Promise<{ status: number; body: Record<string, unknown> }>;
  events(kind: SiteEvent["kind"]): SiteEvent[];
  /** The codes of all refusals that the hub received, without duplicates. */
  refused(): (string | undefined)[];
  /** The bundle in the newest report. */
  item(bundle?: string): ReportItem | undefined;
  start(): Promise<void>;
  stop(): Promise<void>;
  /** Stops the agent and deletes its data folder. */
  wipeDisk(): Promise<void>;
}

export interface SetChanges {
  term?: number;
  number?: number;
  key?: PrivateKey;
  expires?: string;
  boot?: string;
}

/** Publishes to the fleet's Git server or to a mirror, as the owners or an attacker. */
export interface Owner {
  root(number: number, document: SignedDocument): void;
  record(document: SignedDocument): void;
  /** `files` replace the signed files. */
  publish(
    bundle: SignedBundle,
    options?: { name?: string; files?: ReadonlyMap<string, Uint8Array>; anew?: boolean },
  ): void;
  files(branch: string, files: Readonly<Record<string, string | Uint8Array>>, anew?: boolean): void;
}

/** Version `seq` of `pos`: one config map with the greeting `v<seq>`. */
export function v(
  seq: number,
  changes: Parameters<typeof signedBundle>[0] = {},
  signers?: Record<string, PrivateKey>,
): SignedBundle {
  return signedBundle({ seq, ...changes }, [configMap("till", { greeting: `v${seq}` })], signers);
}

/** `commit` is `commitFiles` for a Git repository and `commitToMirror` for a mirror. */
export function ownerOf(
  commit: (
    branch: string,
    files: Readonly<Record<string, string | Uint8Array>>,
    subject: string,
    anew?: boolean,
  ) => void,
): Owner {
  const roots = new Map<number, SignedDocument>();
  return {
    root: (number, document) => {
      roots.set(number, document);
      const files = Object.assign({}, ...[...roots].map(([each, signed]) => signedFiles(`root/${each}.json`, signed)));
      commit("trust", files, `root ${number}`);
    },
    record: (document) =>
      commit(recordBranch(sha256Hex(Buffer.from("s-1"))), signedFiles("sites/s-1.json", document), "s-1"),
    publish: (bundle, { name = "pos", files = bundle.files, anew = false } = {}) => {
      const { version } = JSON.parse(Buffer.from(bundle.document.body).toString());
      commit(`bundles/${name}`, filesOfBundle({ document: bundle.document, files }), version, anew);
    },
    files: (branch, files, anew = false) => commit(branch, files, branch, anew),
  };
}

/** A site that has committed the versions 1 to `seq`, one after the other. */
export async function runningSite(seq = 1): Promise<AttackedSite> {
  const site = await attackedSite();
  for (let next = 1; next <= seq; next += 1) {
    site.owner.publish(v(next));
    await site.assign(v(next));
    await untilCommitted(site, v(next));
  }
  return site;
}

export async function untilRunning(site: AttackedSite, greeting: string): Promise<void> {
  await waitFor(async () => expect(await site.greeting()).toBe(greeting));
}

export async function untilCommitted(site: AttackedSite, { digest }: SignedBundle, bundle = "pos"): Promise<void> {
  const item = { state: "committed", digest: digest.slice(0, 32) };
  await waitFor(() => expect(site.item(bundle)).toMatchObject(item));
}

export async function untilRefused(site: AttackedSite, code: string): Promise<void> {
  await waitFor(() => expect(site.refused()).toContain(code));
}

export async function untilReported(site: AttackedSite, report: Partial<Report>): Promise<void> {
  await waitFor(() => expect(site.hub.reports.at(-1)).toMatchObject(report));
}

export async function attackedSite(
  options: {
    root?: Parameters<typeof signedRoot>[0];
    synced?: boolean;
    sources?: (git: string) => string[];
    poll?: string;
    /** Starts a proxy before the API server and returns its address. */
    before?: (server: string) => Promise<string>;
    /** More lines of the agent's configuration. */
    more?: readonly string[];
  } = {},
): Promise<AttackedSite> {
  const dir = mkdtempSync(join(tmpdir(), "skerry-attack-"));
  const served = join(dir, "served");
  mkdirSync(served);
  const bare = createRepository(served, "fleet.git");
  const [git, hub, cluster] = await Promise.all([startGitServer({ root: served }), soloHub(), startLabCluster()]);
  const first = signedRoot({ hubs: [{ url: hub.url, ca: "" }], ...options.root });
  const owner = ownerOf((branch, files, subject, anew) => commitFiles(bare, branch, files, subject, anew));
  owner.files("main", { "README.md": "a fleet\n" });
  owner.root(1, first);
  owner.record(signedSite());

  const api = (await options.before?.(cluster.server)) ?? cluster.server;
  const dataDir = join(dir, "data");
  const config = join(dir, "agent.yaml");
  const token = join(dir, "token");
  writeFileSync(token, cluster.token);
  if (options.synced !== false) writeFileSync(join(dir, "synced"), "");
  writeFileSync(
    config,
    [
      "fleet: shops",
      "site: s-1",
      "dataDir: data",
      `root: { digest: ${sha256Hex(first.body)} }`,
      `sources: [${(options.sources ?? ((url) => [`{ git: "${url}/fleet.git" }`]))(git.url).join(", ")}]`,
      `poll: ${options.poll ?? "1s"}`,
      `kube: { server: "${api}", tokenFile: token }`,
      "reconnect: { within: 0s, atMost: 1s }",
      "clock: { syncedFile: synced }",
      'page: { listen: "127.0.0.1:0" }',
      ...(options.more ?? []),
      "",
    ].join("\n"),
  );
  mkdirSync(dataDir);
  writeFileSync(join(dataDir, "report.key"), formatEd25519(keys.report, "s-1"), { mode: 0o600 });
  writeFileSync(join(dataDir, "box.key"), formatAgeIdentity(box), { mode: 0o600 });
  const clock = Object.assign(new JumpingClock(), { ahead: 0 });
  const logged: string[] = [];
  const log = (...line: unknown[]) => void logged.push(JSON.stringify(line));
  let agent: { stop(): Promise<void> } | null = null;
  let number = 0;
  const site: AttackedSite = {
    hub,
    git,
    cluster,
    dataDir,
    config,
    logged,
    clock,
    owner,
    root: first,
    assign: async (
      bundle,
      { term = 1, number: given, key, expires = "2099-01-01T00:00:00Z", boot, ...changes } = {},
      others = [],
    ) => {
      number = given ?? number + 1;
      const items = [bundle, ...others].map((each): Assignment => {
        const manifest = JSON.parse(Buffer.from(each.document.body).toString());
        return {
          bundle: manifest.name,
          version: manifest.version,
          digest: each.digest,
          pair: [manifest.epoch, manifest.seq],
          record: 1,
          mode: "run",
          run: `run-${number}`,
          wave: "all",
          values: {},
          reportEvery: "1s",
          ...changes,
        };
      });
      const set = { fleet: "shops", site: "s-1", term, number, root: 1, expires, items };
      await hub.send("down/assign", boot === undefined ? set : { ...set, boot }, {
        retain: true,
        ...(key === undefined ? {} : { key }),
      });
    },
    kube: (...request) =>
      ask({ ...cluster, agentTokenFile: token, adminToken: cluster.token, caFile: null }, ...request),
    greeting: async (configMap = "till") => {
      const { status, body } = await site.kube("GET", `/api/v1/namespaces/shop/configmaps/${configMap}`);
      const data = body["data"] as Record<string, string> | undefined;
      return status === 200 ? (data?.["greeting"] ?? "") : null;
    },
    events: (kind) => hub.events.filter((event) => event.kind === kind),
    refused: () => [...new Set(site.events("refused").map(({ code }) => code))],
    item: (bundle = "pos") => hub.reports.at(-1)?.items.find((item) => item.bundle === bundle),
    start: async () => {
      agent = await runAgent(readConfig(config), {
        journal: noJournal,
        log: { debug: log, info: log, warn: log, error: log },
        clock: {
          now: () => clock.now() + clock.ahead,
          monotonic: () => clock.monotonic(),
          after: (ms, run) => clock.after(ms, run),
        },
        random: Math.random,
        gitChild: GIT_CHILD,
        kernelSaysSynced: async () => false,
      });
    },
    stop: async () => {
      await agent?.stop();
      agent = null;
    },
    wipeDisk: async () => {
      await site.stop();
      rmSync(dataDir, { recursive: true });
    },
  };
  const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } };
  await site.kube("POST", "/api/v1/namespaces", namespace, "application/json");
  onTestFinished(async () => {
    await site.stop();
    await Promise.all([git.stop(), hub.close(), cluster.stop()]);
    rmSync(dir, { recursive: true, force: true });
  });
  await site.start();
  return site;
}

/**
 * Waits until `holds` accepts what `look` returns. Throws `what` with the last value after
 * `withinMs`.
 */
export async function until<T>(
  look: () => T | Promise<T>,
  holds: (seen: T) => boolean,
  what: string,
  withinMs = 120_000,
): Promise<T> {
  let seen!: T;
  const isSeen = async () => {
    seen = await look();
    return holds(seen);
  };
  await waitUntil(isSeen, () => `${what}; last seen: ${JSON.stringify(seen)}`, { withinMs });
  return seen;
}

/**
 * Advances the agent's clock in steps of 250 ms, with time for the timers that are due after each
 * step.
 */
export async function passes(site: AttackedSite, ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += 250) {
    site.clock.jump(250);
    await new Promise((resolve) => setTimeout(resolve, 25));
  }
}

/** Waits with the agent's clock running ten times as fast. */
export async function soon<T>(site: AttackedSite, waiting: Promise<T>): Promise<T> {
  const hurry = setInterval(() => site.clock.jump(225), 25);
  try {
    return await waiting;
  } finally {
    clearInterval(hurry);
  }
}

/** The time `ms` from now, as in signed documents. */
export function at(ms: number): string {
  return formatTimestamp(Date.now() + ms);
}
