import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { crashFile } from "../../../agent/features/crashes/crash-file.ts";
import { openFailover } from "../../../agent/features/failover/open-failover.ts";
import { contentOf, leftOutOf, stateOf, stateSecret } from "../../../agent/features/failover/state-secret.ts";
import { holdFiles, readHoldRequests, releaseHold } from "../../../agent/features/hold/hold-files.ts";
import { imageStoreIn } from "../../../agent/features/images/image-store.ts";
import { connect } from "../../../agent/kube/connect.ts";
import type { Kube } from "../../../agent/kube/kube.ts";
import { readHistoryText } from "../../../agent/network/history-file.ts";
import { openStore } from "../../../agent/store/open-store.ts";
import type { AgentStore, BundleState, Revision } from "../../../agent/store/store.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { STATE_SECRET } from "../../../shared/kubernetes/agent-failover.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { type Clock, noJournal } from "../../../shared/ports.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { type LabCluster, startLabCluster } from "../../lab/kube/cluster.ts";
import { quiet } from "../../support/quiet-log.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { waitFor } from "../../support/wait.ts";

const APPLY = { manager: "test", force: true, dryRun: false };
const MARKER = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "marker", namespace: "default" } };
const MARKER_REF = { ...MARKER, ...MARKER.metadata };
const DOCUMENT = { body: new Uint8Array([0, 255, 128]), signatures: new Map([["ada", "signature"]]) };
const FILE = Buffer.from("kind: Deployment");
const V1: Revision = { digest: "d1", version: "1.0.0", pair: [1, 1], floor: [1, 0], values: "", given: {}, record: 1 };
const COMMITTED: BundleState = {
  bundle: "till",
  running: V1,
  state: "committed",
  since: "2026-01-01T00:00:00Z",
  committed: V1,
  previous: null,
  failed: [],
};
const JOB = { apiVersion: "batch/v1", kind: "Job", namespace: "shop", name: "migrate" };
const MIGRATED: BundleState = {
  ...COMMITTED,
  jobs: [{ object: JOB, digest: "d2", version: "2.0.0", uid: "u", result: "complete" }],
  passed: { version: "2.0.0", pair: [1, 2], phase: "migrate" },
  failed: [{ digest: "d3", values: "", record: 1, code: "unhealthy" }],
};

let lab: LabCluster;
let admin: Kube;
let settings: { server: string; tokenFile: string };

beforeEach(async () => {
  lab = await startLabCluster();
  settings = { server: lab.server, tokenFile: temporaryFile("token") };
  writeFileSync(settings.tokenFile, lab.token);
  const client = await connect(settings);
  admin = client;
  onTestFinished(async () => {
    client.close();
    await lab.stop();
  });
  await admin.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: "skerry-system" } }, APPLY);
});

const newFolder = (): string => dirname(temporaryFile("x"));

interface Agent {
  store: AgentStore;
  kube: Kube;
  lost: string[];
  /** No timer of it runs any more, as on a machine that is frozen or dead. */
  freeze(): void;
  /** Its clock goes on by this time. */
  skip(ms: number): void;
  stop(): Promise<void>;
}

/** An agent whose waits are short. Its clock jumps while it waits for the Lease. */
async function start(node: string, dataDir: string): Promise<Agent> {
  let [skipped, isFrozen] = [0, false];
  const clock: Clock = {
    now: systemClock.now,
    monotonic: () => skipped,
    after: (ms, run) => systemClock.after(ms > 2_000 ? ms : ms / 200, () => isFrozen || run()),
  };
  const lost: string[] = [];
  const onWait = async (): Promise<void> => void (skipped += 20_000);
  const deps = { clock, log: quiet, node, onWait, onLost: (reason: string) => lost.push(reason) };
  const failover = await openFailover({ dataDir, kube: settings }, deps);
  const store = openStore(join(dataDir, "agent.db"), noJournal, quiet, clock);
  const freeze = (): void => void (isFrozen = true);
  onTestFinished(freeze);
  const stop = async (): Promise<void> => {
    store.close();
    await failover.release();
  };
  return { store, kube: failover.guard(admin), lost, freeze, skip: (ms) => void (skipped += ms), stop };
}

function install(store: AgentStore): void {
  store.saveRoot(1, DOCUMENT);
  store.saveBlob(sha256Hex(FILE), FILE);
  store.saveManifest({ ...V1, bundle: "till", root: 1 }, [sha256Hex(FILE)], DOCUMENT);
  store.saveBundleState(COMMITTED);
}

function putCopy(dataDir: string, bytes: Buffer): void {
  mkdirSync(join(dataDir, "copy"), { recursive: true });
  writeFileSync(join(dataDir, "copy", sha256Hex(bytes)), bytes);
}

const secret = async (): Promise<KubeObject> => (await admin.get(STATE_SECRET)) as KubeObject;

it("a successor knows all that the dead agent has acted on", async () => {
  const [here, there] = [newFolder(), newFolder()];
  const first = await start("box1", here);
  first.freeze();
  install(first.store);
  first.store.saveBundleState(MIGRATED);
  const row = { object: JOB, uid: null, desired: "x", fields: null, live: null, state: "intended" } as const;
  first.store.saveInventory("till", [row]);
  writeFileSync(join(here, "hold"), "sale");
  writeFileSync(join(here, "network.json"), "[7]");
  const crashes = { now: 7, syncedTime: null, bundles: {} };
  crashFile(here, quiet).save(crashes);
  await first.kube.apply(MARKER, APPLY);

  putCopy(there, FILE);
  const { store } = await start("box2", there);
  expect(store.bundleStates()).toEqual([MIGRATED]);
  expect(store.inventory("till")).toEqual([row]);
  expect(store.roots()).toEqual([DOCUMENT]);
  expect(store.manifest("d1")).toEqual(DOCUMENT);
  expect(Buffer.from(store.blob(sha256Hex(FILE)) ?? [])).toEqual(FILE);
  expect(readHistoryText(there)).toBe("[7]");
  expect(crashFile(there, quiet).load()).toEqual(crashes);
  // Nobody would delete a file `hold` on this node, so the hold has an end.
  const holds = readHoldRequests(holdFiles({ dataDir: there }));
  expect(holds).toMatchObject([{ by: "file", reason: "from node box1: sale", forMs: 3_600_000 }]);
  expect(store.nextEventBatch(9)).toMatchObject([{ words: "the agent moved from node box1 to node box2" }]);
});

it("an agent changes nothing while it cannot store its decisions, and goes on afterwards", async () => {
  const agent = await start("box1", newFolder());
  agent.freeze();
  install(agent.store);
  lab.faults.set({ unavailable: 1 });
  await expect(agent.kube.apply(MARKER, APPLY)).rejects.toThrow(/cannot store the state/);
  expect(await admin.get(MARKER_REF)).toBeNull();
  await agent.kube.apply(MARKER, APPLY);
  expect(contentOf(await secret())).toEqual([sha256Hex(FILE)]);
});

it("reports, and the healing of drift, cost no write of the state", async () => {
  const agent = await start("box1", newFolder());
  agent.freeze();
  install(agent.store);
  await agent.kube.apply(MARKER, APPLY);
  const before = await secret();
  agent.store.nextReportNumber();
  await agent.kube.apply(MARKER, APPLY);
  expect(await secret()).toEqual(before);
});

it.each<[string, (agent: Agent) => void, RegExp[]]>([
  ["its clock shows the pause", (agent) => agent.skip(60_000), []],
  ["its clock stood still", (agent) => agent.store.saveBundleState(MIGRATED), [/another agent has written/]],
])("an agent that wakes up after its successor changes nothing: %s", async (_title, wake, reasons) => {
  const first = await start("box1", newFolder());
  first.freeze();
  install(first.store);
  await first.kube.apply({ ...MARKER, metadata: { name: "other", namespace: "default" } }, APPLY);
  const there = newFolder();
  putCopy(there, FILE);
  (await start("box2", there)).freeze();
  const before = await secret();
  wake(first);
  await expect(first.kube.apply(MARKER, APPLY)).rejects.toThrow(/another node may act/);
  expect(first.lost).toEqual(reasons.map((reason) => expect.stringMatching(reason)));
  expect(await admin.get(MARKER_REF)).toBeNull();
  expect(await secret()).toEqual(before);
});

it("a node that returns forgets its old state, its old hold and keys that the site never had", async () => {
  const [here, there] = [newFolder(), newFolder()];
  const first = await start("box1", here);
  install(first.store);
  writeFileSync(join(here, "hold"), "sale");
  writeFileSync(join(here, "report.key"), "never accepted");
  await first.stop();
  putCopy(there, FILE);
  const second = await start("box2", there);
  second.store.saveBundleState(MIGRATED);
  releaseHold(holdFiles({ dataDir: there }));
  const metadata = { name: "skerry-site", namespace: "skerry-system" };
  await admin.apply({ apiVersion: "v1", kind: "Secret", metadata, data: { "report.key": "a2V5" } }, APPLY);
  await second.stop();
  const { store } = await start("box1", here);
  expect(store.bundleStates()).toEqual([MIGRATED]);
  expect(store.hasBlob(sha256Hex(FILE))).toBe(true);
  expect(["hold", "report.key"].filter((name) => existsSync(join(here, name)))).toEqual([]);
});

it("an older state in the cluster lowers no version mark", async () => {
  const here = newFolder();
  const first = await start("box1", here);
  first.freeze();
  install(first.store);
  first.store.raiseVersionMarks("till", { pair: [1, 7], floor: [1, 5] });
  const old = stateSecret({ tables: {}, files: {}, images: [], content: [] }, "box2/a", null);
  await admin.apply(old.secret, APPLY);
  expect((await start("box1", here)).store.versionMarks().get("till")).toEqual({ pair: [1, 7], floor: [1, 5] });
});

it("events follow without a decision, and a deleted Secret is written again", async () => {
  const agent = await start("box1", newFolder());
  agent.store.addEvents([{ at: "2026-01-01T00:00:00Z", kind: "started" }]);
  agent.skip(6_000);
  await waitFor(async () => expect(stateOf(await secret()).tables["outbox"]).toHaveLength(1));
  await admin.remove(STATE_SECRET, { uid: String((await secret()).metadata["uid"]), propagation: "Background" });
  install(agent.store);
  await agent.kube.apply(MARKER, APPLY);
  expect(stateOf(await secret()).tables["holds"]).toHaveLength(1);
});

it("after a crash, the disk counts: it may be ahead of the cluster", async () => {
  const here = newFolder();
  const first = await start("box1", here);
  first.freeze();
  install(first.store);
  await first.kube.apply(MARKER, APPLY);
  first.store.saveBundleState(MIGRATED);
  expect((await start("box1", here)).store.bundleStates()).toEqual([MIGRATED]);
});

it("a damaged database comes back from the cluster, and a damaged Secret from the disk", async () => {
  const here = newFolder();
  const first = await start("box1", here);
  install(first.store);
  await first.stop();
  writeFileSync(join(here, "agent.db"), randomBytes(8192));
  putCopy(here, FILE);
  const second = await start("box1", here);
  expect(second.store.bundleStates()).toEqual([COMMITTED]);
  await second.stop();
  const metadata = { name: STATE_SECRET.name, namespace: STATE_SECRET.namespace };
  await admin.apply({ apiVersion: "v1", kind: "Secret", metadata, data: { writer: "", "state.json.gz": "" } }, APPLY);
  expect((await start("box1", here)).store.bundleStates()).toEqual([COMMITTED]);
  expect(stateOf(await secret()).tables["holds"]).toHaveLength(1);
});

it("a blank node takes the content that its copy gets later", async () => {
  const [here, there] = [newFolder(), newFolder()];
  const first = await start("box1", here);
  install(first.store);
  const manifest = Buffer.from("{}");
  const digest = `sha256:${sha256Hex(manifest)}`;
  const image = { digest, platform: "linux/amd64", repository: "till", documents: [digest], layers: [], twin: null };
  imageStoreIn(here).announce(image);
  await first.stop();
  const { store } = await start("box2", there);
  expect(imageStoreIn(there).completeImage(image)).toBeNull();
  for (const bytes of [FILE, manifest]) putCopy(there, bytes);
  await waitFor(() => expect(imageStoreIn(there).completeImage(image)).toEqual(image));
  expect(store.hasBlob(sha256Hex(FILE))).toBe(true);
});

it("a file of the copy that cannot be read stops neither the other files nor the saving of the state", async () => {
  const [here, there] = [newFolder(), newFolder()];
  const first = await start("box1", here);
  install(first.store);
  const broken = "0".repeat(64);
  first.store.saveManifest({ ...V1, digest: "d0", bundle: "till", root: 1 }, [broken], DOCUMENT);
  await first.stop();
  mkdirSync(join(there, "copy", broken), { recursive: true });
  putCopy(there, FILE);
  const { store } = await start("box2", there);
  expect(store.hasBlob(sha256Hex(FILE))).toBe(true);
  store.saveBundleState(MIGRATED);
  await waitFor(async () => expect(JSON.stringify(stateOf(await secret()).tables["holds"])).toContain("migrate"));
});

it("a state that is too large for a Secret never tells the copies to delete their content", () => {
  const secretOf = (tables: Record<string, { body: string }[]>, content: string[]) =>
    stateSecret({ tables, files: {}, images: [], content }, "box1/a", null).secret;
  const manyVersions = secretOf({ versions: [{ body: randomBytes(1_100_000).toString("hex") }] }, [sha256Hex(FILE)]);
  expect([leftOutOf(manyVersions), contentOf(manyVersions)]).toEqual([["outbox", "versions"], [sha256Hex(FILE)]]);
  const manyFiles = secretOf(
    { holds: [] },
    Array.from({ length: 33_000 }, () => randomBytes(32).toString("hex")),
  );
  expect([contentOf(manyFiles), stateOf(manyFiles).tables]).toEqual([null, { holds: [] }]);
});

it("a state that is too large for a Secret keeps its decisions", () => {
  const tables = { holds: [{ bundle: "till" }], outbox: [{ body: randomBytes(1_100_000).toString("hex") }] };
  const { secret: written, leftOut } = stateSecret({ tables, files: {}, images: [], content: [] }, "box1/a", null);
  expect(leftOut).toEqual(["outbox"]);
  expect(stateOf(written).tables).toEqual({ holds: tables.holds });
});
