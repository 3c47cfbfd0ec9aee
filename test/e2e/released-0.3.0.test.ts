import { rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import type { EventList, EventView, FleetView } from "../../hub/common/contract/fleet.ts";
import { type JsonObject, objectAt, objectsAt } from "../../shared/kubernetes/kube-object.ts";
import { hasPostgres, PostgresServer } from "../contract/store/postgres-server.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { Undo } from "../lab/demo/undo.ts";
import { openStoredFleet, type StoredFleet } from "../lab/released/stored-fleet.ts";
import { waitFor } from "../support/wait.ts";

/** The present programs go on with a fleet of release 0.3.0 (`test/golden/released/README.md`). */

const LONG = { timeout: 600_000 };
const SITES = ["s-1", "s-2", "s-3", "s-4"];
const PLACES = { pos: { namespace: "shop", app: "till" }, signage: { namespace: "signs", app: "screen" } };
type Bundle = keyof typeof PLACES;

const undo = new Undo();
const clusters = new Map<string, Cluster>();
let fleet: StoredFleet;
afterEach(() => undo.all());

const eventually = (check: () => Promise<unknown>) => waitFor(check, { withinMs: 180_000, everyMs: 500 });

async function open(): Promise<void> {
  fleet = await openStoredFleet("0.3.0", undo);
  for (const site of SITES) clusters.set(site, await fleet.addCluster(site));
}

async function run(command: string): Promise<string> {
  const { code, out, err } = await fleet.run(command);
  expect(code, `${command}: ${err}`).toBe(0);
  return out;
}

async function get<T>(path: string): Promise<T> {
  const headers = { authorization: `Bearer ${fleet.token}`, connection: "close" };
  return (await (await fetch(`${fleet.hubUrl}/api/v1/${path}`, { headers })).json()) as T;
}

/** The version and the value of each object, such as `1.1.0 summer`. */
async function inCluster(site: string, bundle: Bundle, kind: "pods" | "replicasets"): Promise<string[]> {
  const { namespace, app } = PLACES[bundle];
  const path = `${kind === "pods" ? "/api" : "/apis/apps"}/v1/namespaces/${namespace}/${kind}?labelSelector=app=${app}`;
  const { body } = await ask(clusters.get(site) as Cluster, "GET", path);
  return objectsAt(body as JsonObject, "items").map((object) => {
    const pod = kind === "pods" ? object : objectAt(objectAt(object, "spec"), "template");
    const [container = {}] = objectsAt(objectAt(pod, "spec"), "containers");
    return objectsAt(container, "env")
      .map(({ value }) => value)
      .join(" ");
  });
}

/** A Deployment keeps a ReplicaSet for each template, so these are all that it has ever had. */
async function everRan(site: string, bundle: Bundle): Promise<string[]> {
  return (await inCluster(site, bundle, "replicasets")).toSorted();
}

/** The Pods have this version and value, and the hub shows the version as settled. */
async function runs(sites: readonly string[], bundle: Bundle, wanted: string): Promise<void> {
  for (const site of sites) {
    await eventually(async () => {
      expect(await inCluster(site, bundle, "pods"), site).toEqual([wanted]);
      const view = (await get<FleetView>("fleet")).sites.find(({ id }) => id === site);
      expect(view).toMatchObject({ id: site, connection: "online" });
      const state = expect.stringMatching(/^(committed|reverted)$/);
      expect(view?.bundles).toContainEqual(expect.objectContaining({ bundle, version: wanted.split(" ")[0], state }));
    });
  }
}

async function runIs(id: string, phase: string): Promise<void> {
  await eventually(async () =>
    expect((await get<FleetView>("fleet")).runs.find((found) => found.id === id)).toMatchObject({ id, phase }),
  );
}

async function expectAllThatWasStored(): Promise<void> {
  const pos = (version: string, state: string) => ({ bundle: "pos", version, state });
  const signage = (version: string) => ({ bundle: "signage", version, state: "committed" });
  expect((await get<FleetView>("fleet")).sites).toMatchObject([
    { id: "s-1", bundles: [pos("1.2.0", "committed"), signage("1.1.0")] },
    { id: "s-2", bundles: [pos("1.2.0", "verifying"), signage("1.1.0")] },
    { id: "s-3", bundles: [pos("1.2.0", "verifying"), signage("1.1.0")] },
    { id: "s-4", bundles: [pos("1.1.0", "committed"), signage("1.2.0")] },
  ]);
  expect(await run("skerry rollout history signage")).toMatch(
    /^signage-3 .*ada: the prices are wrong.*^signage-2 +1\.1\.0, completed.*^signage-1 +1\.0\.0, completed/ms,
  );
  expect((await fleet.run("skerry rollout status pos --run pos-1")).out).toMatch(/^canary +passed +2 +2 succeeded/m);
  const stored = JSON.parse(fleet.read("events.json")) as EventView[];
  expect((await get<EventList>("events?limit=1000")).events.slice(-stored.length)).toMatchObject(stored);
  expect(await run("skerry audit export")).toContain(fleet.read("audit.jsonl"));
}

/** Both runs end, and no site gets any other version on the way. */
async function expectBothRunsToEnd(): Promise<void> {
  await runs(SITES, "signage", "1.1.0 summer");
  await runIs("signage-3", "reverted");
  await runs(SITES, "pos", "1.2.0 autumn");
  await runIs("pos-3", "completed");
  for (const site of ["s-1", "s-2", "s-3"]) {
    expect([await everRan(site, "pos"), await everRan(site, "signage")]).toEqual([["1.2.0 autumn"], ["1.1.0 summer"]]);
  }
  for (const bundle of ["pos", "signage"] as const) {
    expect(await everRan("s-4", bundle)).toEqual(["1.1.0 summer", "1.2.0 autumn"]);
  }
  expect(await run("skerry audit verify")).toContain("none changed or missing");
}

const startAgents = (): void => SITES.forEach((site) => void fleet.startAgent(site));
const imagesAtSite = async (): Promise<string> => (await fleet.run("skerry-agent doctor --config ../s-4.yaml")).out;

test("from the data folders: the offline site goes back, the run completes, and a release follows", LONG, async () => {
  await open();
  await fleet.startHub();
  await expectAllThatWasStored();
  expect(await imagesAtSite()).toMatch(/^ok +images +2 stored .*all verified$/m);
  startAgents();
  await expectBothRunsToEnd();
  // The registry is gone, so the third image came from the hub.
  expect(await imagesAtSite()).toMatch(/^ok +images +3 stored .*all verified$/m);

  fleet.edit("fleet/bundles/signage/manifests/app.yaml", (text) => text.replace("1.2.0", "1.3.0"));
  fleet.edit("fleet/rollouts/signage.yaml", (text) => text.replace("autumn", "winter"));
  await run("skerry release signage --version 1.3.0");
  await runs(SITES, "signage", "1.3.0 winter");
  await runIs("signage-4", "completed");
  expect(await everRan("s-1", "signage")).toEqual(["1.1.0 summer", "1.3.0 winter"]);
});

test("a revert of the run that is half way ends on what each site had committed before", LONG, async () => {
  await open();
  await fleet.startHub();
  // No agent runs yet, so the hub has only what 0.3.0 stored.
  await eventually(() => run("skerry rollout revert pos --reason broken"));
  startAgents();
  await runs(SITES, "pos", "1.1.0 summer");
  await runIs("pos-3", "reverted");
  for (const site of ["s-1", "s-2", "s-3"]) {
    expect(await everRan(site, "pos"), site).toEqual(["1.1.0 summer", "1.2.0 autumn"]);
  }
  expect(await everRan("s-4", "pos")).toEqual(["1.1.0 summer"]);
});

test("from the backup, with the keys and the certificate in it", LONG, async () => {
  await open();
  for (const lost of ["hub", "assign", "tls.pem"]) rmSync(join(fleet.dir, lost), { recursive: true });
  await run("skerry-hub restore ../backup.db --config ../hub.yaml");
  await fleet.startHub();
  await expectAllThatWasStored();
  startAgents();
  await runIs("pos-3", "paused");
  // The hub refuses until it has read the fleet repository.
  await eventually(() => run("skerry fleet resume --reason restored"));
  await expectBothRunsToEnd();
});

test.runIf(hasPostgres)("from the dump of PostgreSQL", LONG, async () => {
  const server = await PostgresServer.start();
  undo.add(() => server.remove());
  await open();
  const url = await server.database("skerry");
  // Lines with a backslash are commands of psql.
  await server.sql(fleet.read("postgres.sql").replaceAll(/^\\.*/gm, ""), url);
  for (const file of ["hub.db", "hub.db-wal"]) rmSync(join(fleet.dir, "hub", file));
  fleet.edit("hub.yaml", (text) => `${text}store: { postgres: "${url}" }\n`);
  await fleet.startHub();
  await expectAllThatWasStored();
  startAgents();
  await expectBothRunsToEnd();
});
