import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import Sqlite from "better-sqlite3";
import { ageIdentityFrom } from "../../../shared/crypto/age-key.ts";
import { sealValue } from "../../../shared/crypto/sealed-value.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { formatEd25519 } from "../../../shared/crypto/ssh-private-key.ts";
import { formatTimestamp } from "../../../shared/documents/schema-types.ts";
import { withDescription } from "../../../shared/documents/site-details.ts";
import { withSecrets } from "../../../shared/documents/site-secrets.ts";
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
import { commitFiles, createRepository, type Files } from "../git/repository.ts";
import { startGitServer } from "../git/server.ts";
import { type Program, startProgram } from "./program.ts";
import { storeAt } from "./shops.ts";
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
  hub: Pick<Hub, "url" | "programs" | "configFile">;
  sites: readonly SimulatedSite[];
  /** Starts the hub again with a clock that is this far in the past, and connects these sites. */
  restart(agoMs: number, online: readonly SimulatedSite[]): Promise<void>;
  /** Publishes the records of the first `count` sites, and connects those that are new. */
  open(count: number): void;
  /** Publishes these versions, and commits their rollout files. */
  release(subject: string, releases: readonly Release[]): void;
}

export interface Release {
  bundle: string;
  version: string;
  /** Holds the settings of each rollout file, by the name of the rollout. */
  rollouts: Readonly<Record<string, object>>;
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
  const signed = signedRoot(ROOT);
  commitFiles(bare, "trust", signedFiles("root/1.json", signed), "Add the root");
  const configFile = join(dir, "hub.yaml");
  writeFileSync(join(dir, "assign"), formatEd25519(keys.assign, "assign"), { mode: 0o600 });
  writeFileSync(
    configFile,
    `fleet: ${FLEET}
dataDir: hub
root: { digest: ${sha256Hex(signed.body)} }
repository: { git: "${git.url}/fleet.git" }
poll: 1s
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
    (_, index) => new SimulatedSite({ id: storeAt(index).id, root, clock, applyMs: 1_000 + ((index * 997) % 6_000) }),
  );
  let program: Program | undefined;
  const stop = async (): Promise<void> => {
    await program?.stop();
    await Promise.all(sites.map((site) => site.disconnect()));
  };
  undo.add(stop);
  const url = `http://127.0.0.1:${httpPort}`;
  const mqttUrl = `mqtt://127.0.0.1:${mqttPort}`;
  let opened = 0;
  const sequence = new Map<string, number>();
  const files: Record<string, string> = {};
  return {
    dir,
    hub: { url, programs: DIST, configFile },
    sites,
    restart: async (ms, online) => {
      await stop();
      agoMs = ms;
      if (program !== undefined) skipTime(join(dir, "hub/hub.db"), clock.now(), online);
      const args = [join(DIST, "skerry-hub.js"), "run", "--config", configFile];
      const env = { SKERRY_TEST_CLOCK: `${clock.now()} ${Date.now()}` };
      program = startProgram("the hub", PAST_CLOCK, args, join(dir, "hub.log"), env);
      await program.line(({ msg }) => msg === "ready", PATIENCE_MS);
      for (const site of sites) site.isInstant = ms > 0;
      for (const site of online) site.connect(mqttUrl);
    },
    open: (number) => {
      publishRecords(bare, number);
      for (const site of sites.slice(opened, number)) site.connect(mqttUrl);
      opened = number;
    },
    release: (subject, releases) => {
      for (const { bundle, version } of releases) files[`bundles/${bundle}/version`] = version;
      commitFiles(bare, "main", files, subject);
      const commit = execFileSync("git", ["-C", bare, "rev-parse", "main"], { encoding: "utf8" }).trim();
      for (const { bundle: name, version, rollouts } of releases) {
        const seq = (sequence.get(name) ?? 0) + 1;
        sequence.set(name, seq);
        const source = { repo: "https://git.example.com/shops.git", commit, path: `bundles/${name}`, inputs: {} };
        const createdAt = formatTimestamp(clock.now());
        const bundle = signedBundle({ name, version, seq, floor: [1, 1], createdAt, source }, [
          deploymentOf(name, version),
        ]);
        commitFiles(bare, `bundles/${name}`, filesOfBundle(bundle), version);
        for (const [rollout, settings] of Object.entries(rollouts))
          files[`rollouts/${rollout}.yaml`] = JSON.stringify({
            kind: "Rollout/v1",
            bundle: name,
            version,
            ...settings,
          });
      }
      commitFiles(bare, "main", files, "Roll out the new versions");
    },
  };
}

/**
 * The hub is meant to have run all the time, and is only restarted to move its clock. So it must
 * neither take the gap for its own outage, nor wait a minute for the sites that are gone.
 */
function skipTime(file: string, now: number, online: readonly SimulatedSite[]): void {
  const database = new Sqlite(file);
  database.prepare("UPDATE trouble SET body = json_set(body, '$.at', ?)").run(now);
  database
    .prepare(
      "UPDATE sites SET body = json_set(body, '$.presence', 'offline') WHERE id NOT IN (SELECT value FROM json_each(?))",
    )
    .run(JSON.stringify(online.map(({ id }) => id)));
  database.close();
}

function publishRecords(bare: string, count: number): void {
  const stores = Array.from({ length: count }, (_, index) => storeAt(index));
  for (const [branch, members] of Map.groupBy(stores, ({ id }) => recordBranch(sha256Hex(Buffer.from(id)))))
    commitFiles(bare, branch, Object.assign({}, ...members.map(recordFiles)), "Add site records");
}

/** The record has four values and two sealed secrets. The same store always gets the same bytes. */
function recordFiles({ id, labels, name }: ReturnType<typeof storeAt>): Files {
  const bundle = "point-of-sale";
  const seed = Buffer.from(sha256Hex(id), "hex");
  const box = ageIdentityFrom(seed).recipient;
  const sealed = ["DATABASE_PASSWORD", "TERMINAL_KEY"].map((variable) => [
    variable,
    {
      entry: variable,
      sealed: sealValue(sha256Hex(variable), { site: id, bundle, name: variable }, box, seed),
    },
  ]);
  const plain = { [bundle]: { STORE: id, CURRENCY: "EUR", LANGUAGE: "de", TILLS: "6" } };
  const secrets = { number: 1, bundles: { [bundle]: { values: Object.fromEntries(sealed) } } };
  const values = withSecrets(withDescription(plain, { displayName: name }), secrets);
  const record = signedSite({ id, labels, values, box, bundles: ["*"], reportKeys: [line(keyOf(id))] });
  return signedFiles(`sites/${id}.json`, record);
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
