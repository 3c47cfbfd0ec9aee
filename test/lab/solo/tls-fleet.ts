import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readConfig as readAgentConfig } from "../../../agent/config.ts";
import { runAgent } from "../../../agent/main.ts";
import type { Agent } from "../../../agent/process/agent.ts";
import { type HubConfig, readConfig as readHubConfig } from "../../../hub/config.ts";
import type { RunningHub } from "../../../hub/process/run-hub.ts";
import { runWithFailover } from "../../../hub/process/run-with-failover.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { RootDocument } from "../../../shared/contract/documents/root.ts";
import { formatAgeIdentity } from "../../../shared/crypto/age-key.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { formatEd25519 } from "../../../shared/crypto/ssh-private-key.ts";
import { type Clock, type Log, noJournal, type SignedDocument } from "../../../shared/ports.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { recordBranch } from "../../../shared/source/source.ts";
import type { KeyAndCertificate } from "../../../shared/tls/certificate.ts";
import { startWholeHub } from "../../hub/whole-hub.ts";
import {
  configMap,
  filesOfBundle,
  keys,
  type SignedBundle,
  signedBundle,
  signedFiles,
  signedRoot,
  signedSite,
} from "../../support/fleet.ts";
import { freePort } from "../../support/free-port.ts";
import { GIT_CHILD } from "../../support/git-child.ts";
import { quiet } from "../../support/quiet-log.ts";
import { box } from "../../support/secrets.ts";
import { waitUntil } from "../../support/wait.ts";
import type { Undo } from "../demo/undo.ts";
import { commitFiles, createRepository } from "../git/repository.ts";
import { startGitServer } from "../git/server.ts";
import { startLabCluster } from "../kube/cluster.ts";

/** One of several hubs, with its ports. */
export interface Replica {
  https: number;
  http: number;
  monitoring: number;
  stop(): Promise<void>;
}

/** A hub with TLS and one site, `s-1`, with a cluster of its own, in this process. */
export interface TlsFleet {
  dir: string;
  gitUrl: string;
  hubPort: number;
  cluster: Awaited<ReturnType<typeof startLabCluster>>;
  /** Publishes root `number` with these hubs. */
  publishRoot(number: number, ...hubs: RootDocument["hubs"]): SignedDocument;
  /** Publishes version `seq` of `pos`. */
  publish(seq: number): void;
  /** Publishes version `seq` of `pos`, and rolls it out to all sites with `more` rollout keys. */
  rollOut(seq: number, greeting?: string, changes?: Partial<BundleManifest>, more?: string): void;
  /** Starts the hub of this fleet, after the last one has stopped. */
  startHub(certificate: KeyAndCertificate, root: SignedDocument, dataDir?: string, port?: number): Promise<RunningHub>;
  /** Starts a hub that leads or stands by, and waits until its Pod would be ready. */
  startReplica(
    certificate: KeyAndCertificate,
    root: SignedDocument,
    config: Partial<HubConfig> & { dataDir: string; port?: number },
  ): Promise<Replica>;
  /** Returns the file, for an agent in another process. */
  writeAgentConfig(root: SignedDocument, options: { sources: string; more?: string; poll?: string }): string;
  /** `sources`: YAML. `now`: the site's wrong clock. `timers`: a clock for the site's waits. */
  startAgent(
    root: SignedDocument,
    options: { sources: string; more?: string; now?: () => number; poll?: string; log?: Log; timers?: Clock },
  ): Promise<Agent>;
  /** A request to the API server of the site. */
  api(method: string, path: string, body?: unknown): Promise<Response>;
  /** What the site shows of the version that runs; null before the first one. */
  greeting(): Promise<string | null>;
}

/** `clock`: of hub and site. `lease`: of the hub. Another `site` needs its own record and keys. */
export async function tlsFleet(
  undo: Undo,
  { clock = systemClock, lease = "15s", site = "s-1" }: { clock?: Clock; lease?: string; site?: string } = {},
): Promise<TlsFleet> {
  const dir = mkdtempSync(join(tmpdir(), "skerry-tls-fleet-"));
  undo.add(() => rmSync(dir, { recursive: true, force: true, maxRetries: 3 }));
  const served = join(dir, "served");
  mkdirSync(served);
  const bare = createRepository(served, "fleet.git");
  const git = await startGitServer({ root: served });
  undo.add(() => git.stop());
  const cluster = await startLabCluster({ hasNodes: true });
  undo.add(() => cluster.stop());
  const api = async (method: string, path: string, body?: unknown) => {
    const headers = { authorization: `Bearer ${cluster.token}`, "content-type": "application/json" };
    return fetch(`${cluster.server}${path}`, {
      method,
      headers,
      ...(body !== undefined && { body: JSON.stringify(body) }),
    });
  };
  await api("POST", "/api/v1/namespaces", { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } });
  const hubPort = await freePort();
  mkdirSync(join(dir, "site"));
  mkdirSync(join(dir, "ui"));
  for (const file of ["app.js", "app.css"]) writeFileSync(join(dir, "ui", file), "");
  writeFileSync(join(dir, "assign"), formatEd25519(keys.assign));
  writeFileSync(join(dir, "kube-token"), cluster.token);
  writeFileSync(join(dir, "site/report.key"), formatEd25519(keys.report, "s-1"), { mode: 0o600 });
  writeFileSync(join(dir, "site/box.key"), formatAgeIdentity(box), { mode: 0o600 });
  commitFiles(bare, recordBranch(sha256Hex(Buffer.from("s-1"))), signedFiles("sites/s-1.json", signedSite()), "s-1");
  const roots: Record<string, string | Uint8Array> = {};
  const world = { journal: noJournal, clock, random: Math.random, gitChild: GIT_CHILD };
  const publish = (seq: number, greeting = `v${seq}`, changes: Partial<BundleManifest> = {}) => {
    const version = `1.${seq}.0`;
    const bundle: SignedBundle = signedBundle({ seq, version, ...changes }, [configMap("till", { greeting })]);
    commitFiles(bare, "bundles/pos", filesOfBundle(bundle), version);
  };
  const environment = { ...world, log: quiet, assets: join(dir, "ui") };
  const hubConfig = ({ key, cert }: KeyAndCertificate, root: SignedDocument, dataDir: string, port: number) => {
    writeFileSync(join(dir, "hub.pem"), key + cert);
    const file = join(dir, "hub.yaml");
    writeFileSync(
      file,
      `fleet: shops
dataDir: ${dataDir}
root: { digest: ${sha256Hex(root.body)} }
repository: { git: "${git.url}/fleet.git" }
poll: 1s
lease: ${lease}
assignKey: assign
mqtt: { port: 0 }
http: { port: 0 }
login: { required: false }
tls: { names: [localhost], https: { host: 127.0.0.1, port: ${port} }, certFile: hub.pem, keyFile: hub.pem }
`,
    );
    return readHubConfig(file);
  };
  const writeAgentConfig: TlsFleet["writeAgentConfig"] = (root, { sources, more = "", poll = "1s" }) => {
    const file = join(dir, "agent.yaml");
    writeFileSync(
      file,
      `fleet: shops
site: ${site}
dataDir: site
root: { digest: ${sha256Hex(root.body)} }
sources: ${sources}
poll: ${poll}
kube: { server: "${cluster.server}", tokenFile: kube-token }
reconnect: { within: 0s, atMost: 1s }
page: none
${more}`,
    );
    return file;
  };
  return {
    dir,
    writeAgentConfig,
    gitUrl: `${git.url}/fleet.git`,
    hubPort,
    cluster,
    api,
    publishRoot: (number, ...hubs) => {
      const root = signedRoot({ number, hubs });
      Object.assign(roots, signedFiles(`root/${number}.json`, root));
      commitFiles(bare, "trust", roots, `root ${number}`);
      return root;
    },
    publish,
    rollOut: (seq, greeting, changes, more = "") => {
      publish(seq, greeting, changes);
      const version = `1.${seq}.0`;
      const rollout = `kind: Rollout/v1\nbundle: pos\nversion: ${version}\nsites: {}\nwaves: [{ name: all, soak: 1s }]\n`;
      commitFiles(bare, "main", { "rollouts/pos.yaml": rollout + more }, version);
    },
    startHub: async (certificate, root, dataDir = "hub", port = hubPort) => {
      const hub = await startWholeHub(dir, hubConfig(certificate, root, dataDir, port), clock);
      return stoppedOnce(undo, hub);
    },
    startReplica: async (certificate, root, { dataDir, port, ...more }) => {
      const [https, http, monitoring] = [port ?? (await freePort()), await freePort(), await freePort()];
      const host = "127.0.0.1";
      const ports = { http: { host, port: http }, monitoring: { host, port: monitoring } };
      const end = new AbortController();
      const config = { ...hubConfig(certificate, root, dataDir, https), ...ports, ...more };
      const ended = runWithFailover(config, { ...environment, holder: `hub-${https}` }, end.signal);
      const replica = stoppedOnce(undo, { https, http, monitoring, stop: () => (end.abort(), ended) });
      const hasStarted = async () =>
        (await fetch(`http://${host}:${monitoring}/healthz`).catch(() => null))?.ok === true;
      await Promise.race([ended, waitUntil(hasStarted)]);
      return replica;
    },
    startAgent: async (root, { now = () => clock.now(), log = quiet, timers = clock, ...options }) => {
      const agent = await runAgent(readAgentConfig(writeAgentConfig(root, options)), {
        ...world,
        clock: { now, monotonic: () => timers.monotonic(), after: (ms, run) => timers.after(ms, run) },
        log,
        kernelSaysSynced: async () => false,
      });
      return stoppedOnce(undo, agent);
    },
    greeting: async () => {
      const response = await api("GET", "/api/v1/namespaces/shop/configmaps/till");
      const body = (await response.json()) as { data?: { greeting?: string } };
      return body.data?.greeting ?? null;
    },
  };
}

/** Stops it at the end, unless the test has done so. */
function stoppedOnce<T extends { stop(): Promise<void> }>(undo: Undo, running: T): T {
  const stop = running.stop.bind(running);
  let stopped: Promise<void> | undefined;
  running.stop = () => (stopped ??= stop());
  undo.add(() => running.stop());
  return running;
}
