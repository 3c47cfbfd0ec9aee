import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { FleetView } from "../../../hub/common/contract/fleet.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { formatEd25519 } from "../../../shared/crypto/ssh-private-key.ts";
import { formatTimestamp } from "../../../shared/documents/schema-types.ts";
import { withDescription } from "../../../shared/documents/site-details.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import type { Clock } from "../../../shared/ports.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { recordBranch } from "../../../shared/source/source.ts";
import { keyOf } from "../../faults/hub-site.ts";
import { FLEET } from "../../hub/engine/fake-site.ts";
import {
  filesOfBundle,
  keys,
  line,
  signedBundle,
  signedFiles,
  signedRoot,
  signedSite,
  trustedRoot,
} from "../../support/fleet.ts";
import { freePort } from "../../support/free-port.ts";
import { commitFiles, createRepository } from "../git/repository.ts";
import { startGitServer } from "../git/server.ts";
import { type Program, startProgram } from "./program.ts";
import { shopAt } from "./shops.ts";
import { SimulatedSite } from "./simulated-site.ts";
import type { Hub } from "./stage.ts";
import { PATIENCE_MS } from "./story.ts";
import type { Undo } from "./undo.ts";

const DIST = join(import.meta.dirname, "../../../dist");
const PAST_CLOCK = `--import=${join(import.meta.dirname, "../released/past-clock.ts")}`;
const ROOT = { bundles: [{ pattern: "*", keys: ["pos"], threshold: 1, epoch: 1, namespaces: ["shop"], kinds: ["*"] }] };

/** The real hub and a Git server, with hundreds of simulated sites in this process. */
export interface SimulatedFleet {
  dir: string;
  hub: Pick<Hub, "url" | "programs" | "configFile" | "view">;
  sites: readonly SimulatedSite[];
  /** Starts the hub again with a clock that is this far in the past, and connects these sites. */
  restart(agoMs: number, online: readonly SimulatedSite[]): Promise<void>;
  /** Publishes the next version of a bundle, and commits a rollout file that ends with `rules`. */
  release(bundle: string, version: string, rules: string): void;
}

export async function simulatedFleet(count: number, undo: Undo): Promise<SimulatedFleet> {
  const dir = mkdtempSync(join(tmpdir(), "skerry-demo-"));
  undo.add(() => rmSync(dir, { recursive: true, force: true }));
  const served = join(dir, "served");
  mkdirSync(served);
  const bare = createRepository(served, "fleet.git");
  const git = await startGitServer({ root: served });
  undo.add(() => git.stop());
  const [mqttPort, httpPort] = [await freePort(), await freePort()];
  const configFile = join(dir, "hub.yaml");
  writeFileSync(join(dir, "assign"), formatEd25519(keys.assign, "assign"), { mode: 0o600 });
  writeFileSync(
    configFile,
    `fleet: ${FLEET}
dataDir: hub
root: { digest: ${publishTrust(bare, count)} }
repository: { git: "${git.url}/fleet.git" }
poll: 2s
assignKey: assign
mqtt: { host: 127.0.0.1, port: ${mqttPort} }
http: { host: 127.0.0.1, port: ${httpPort} }
`,
  );
  let agoMs = 0;
  const clock: Clock = { ...systemClock, now: () => Date.now() - agoMs };
  const root = trustedRoot(ROOT);
  const sites = Array.from(
    { length: count },
    (_, index) => new SimulatedSite({ id: shopAt(index).id, root, clock, applyMs: 1_000 + ((index * 997) % 6_000) }),
  );
  let program: Program | undefined;
  const stop = async (): Promise<void> => {
    await program?.stop();
    await Promise.all(sites.map((site) => site.disconnect()));
  };
  undo.add(stop);
  const url = `http://127.0.0.1:${httpPort}`;
  const view = async () => (await (await fetch(`${url}/api/v1/fleet`)).json()) as FleetView;
  const releases = new Map<string, number>();
  const files: Record<string, string> = {};
  return {
    dir,
    hub: { url, programs: DIST, configFile, view },
    sites,
    restart: async (ms, online) => {
      await stop();
      agoMs = ms;
      const args = [join(DIST, "skerry-hub.js"), "run", "--config", configFile];
      const env = { SKERRY_TEST_CLOCK: `${clock.now()} ${Date.now()}` };
      program = startProgram("the hub", PAST_CLOCK, args, join(dir, "hub.log"), env);
      await program.line(({ msg }) => msg === "ready", PATIENCE_MS);
      for (const site of online) site.connect(`mqtt://127.0.0.1:${mqttPort}`);
    },
    release: (name, version, rules) => {
      const seq = (releases.get(name) ?? 0) + 1;
      releases.set(name, seq);
      const commit = sha256Hex(version).slice(0, 40);
      const source = { repo: "https://git.example.com/shops.git", commit, path: `bundles/${name}`, inputs: {} };
      const createdAt = formatTimestamp(clock.now());
      const bundle = signedBundle({ name, version, seq, floor: [1, 1], createdAt, source }, [
        deploymentOf(name, version),
      ]);
      commitFiles(bare, `bundles/${name}`, filesOfBundle(bundle), version);
      files[`rollouts/${name}.yaml`] = `kind: Rollout/v1\nbundle: ${name}\nversion: ${version}\nsites: {}\n${rules}`;
      commitFiles(bare, "main", files, `Roll out ${name} ${version}`);
    },
  };
}

/** Publishes the root and a record for each site. Returns the digest of the root. */
function publishTrust(bare: string, count: number): string {
  const root = signedRoot(ROOT);
  commitFiles(bare, "trust", signedFiles("root/1.json", root), "Add the root");
  const shops = Array.from({ length: count }, (_, index) => shopAt(index));
  for (const [branch, members] of Map.groupBy(shops, ({ id }) => recordBranch(sha256Hex(Buffer.from(id))))) {
    const records = members.flatMap(({ id, labels, name }) => {
      const values = withDescription({}, { displayName: name });
      const record = signedSite({ id, labels, values, bundles: ["*"], reportKeys: [line(keyOf(id))] });
      return Object.entries(signedFiles(`sites/${id}.json`, record));
    });
    commitFiles(bare, branch, Object.fromEntries(records), "Add site records");
  }
  return sha256Hex(root.body);
}

function deploymentOf(name: string, version: string): KubeObject {
  const labels = { app: name };
  const containers = [{ name, image: `registry.example.com/${name}`, env: [{ name: "VERSION", value: version }] }];
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name, namespace: "shop" },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } },
  };
}
