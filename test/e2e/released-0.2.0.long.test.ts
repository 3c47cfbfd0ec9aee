import { rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { readMachine } from "../../agent/join/machine.ts";
import type { EventList, EventView, FleetView } from "../../shared/api/fleet.ts";
import { NEEDS_POSTGRES, PostgresServer } from "../contract/store/postgres-server.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { Undo } from "../lab/demo/undo.ts";
import { openStoredFleet, type StoredFleet } from "../lab/released/stored-fleet.ts";
import { waitFor } from "../support/wait.ts";

/** The present programs go on with a fleet of release 0.2.0 (`test/golden/released/README.md`). */

const undo = new Undo();
const clusters = new Map<string, Cluster>();
let fleet: StoredFleet;
afterEach(() => undo.all());

const eventually = (check: () => Promise<unknown>) => waitFor(check, { everyMs: 250 });

async function run(command: string): Promise<string> {
  const { code, out, err } = await fleet.run(command);
  expect(code, `${command}: ${err}`).toBe(0);
  return out;
}

async function get<T>(path: string, person = "ada"): Promise<T> {
  const headers = { authorization: `Bearer ${fleet.read(`tokens/${person}`)}`, connection: "close" };
  return (await (await fetch(`${fleet.hubUrl}/api/v1/${path}`, { headers })).json()) as T;
}

async function startSites(...sites: string[]): Promise<void> {
  for (const site of sites) {
    clusters.set(site, await fleet.addCluster(site));
    fleet.startAgent(site);
  }
}

/** At the hub and in the cluster, with the decrypted Secret. */
async function runs(site: string, version: string): Promise<void> {
  const data = async (path: string) =>
    (await ask(clusters.get(site) as Cluster, "GET", `/api/v1/namespaces/shop/${path}`)).body["data"];
  await eventually(async () => {
    const view = (await get<FleetView>("fleet")).sites.find(({ id }) => id === site);
    expect(view).toMatchObject({ id: site, connection: "online", bundles: [{ version, state: "committed" }] });
    expect(await data("configmaps/till")).toEqual({ greeting: version });
    expect(await data("secrets/db")).toMatchObject({ password: btoa("hunter2") });
  });
}

async function runIs(id: string, phase: string): Promise<void> {
  await eventually(async () => expect((await get<FleetView>("fleet")).runs.at(-1)).toMatchObject({ id, phase }));
}

async function expectAllThatWasStored(): Promise<void> {
  // A hub that has just started answers before it has evaluated its runs.
  await eventually(async () => expect((await get<FleetView>("fleet")).runs).not.toEqual([]));
  expect((await get<FleetView>("fleet")).sites).toMatchObject([
    { id: "s-1", bundles: [{ version: "1.3.0", record: 1 }] },
    { id: "s-2", bundles: [{ version: "1.2.0", record: 2 }] },
    { id: "s-3", condition: "retired" },
    { id: "s-4", held: "stock-taking (ada, at the hub); open until ten (command)" },
  ]);
  expect(await run("skerry rollout history pos")).toMatch(
    /^pos-4 .*^pos-3 +1\.2\.0, completed, superseded.*aborted by ada: the tills do not start.*^pos-1 +1\.0\.0, completed, superseded/ms,
  );
  const stored = JSON.parse(fleet.read("events.json")) as EventView[];
  expect((await get<EventList>("events?limit=1000")).events.slice(-stored.length)).toMatchObject(stored);
  expect(await run("skerry audit export")).toContain(fleet.read("audit.jsonl"));
  expect(await get("me")).toMatchObject({ name: "ada", roles: expect.arrayContaining(["admin"]) });
  expect((await get<FleetView>("fleet", "bob")).sites.map(({ id }) => id)).toEqual(["s-1"]);
  expect(await get("me", "eve")).toMatchObject({ status: 401 });
  expect(await run("skerry join ls")).toMatch(/^spare .*revoked/m);
  expect(await run("skerry site ls --waiting")).toMatch(/^s-5 +s-5 +spring /m);
}

async function finishTheRun(): Promise<void> {
  await runs("s-1", "1.3.0");
  await runs("s-2", "1.2.0");
  await run("skerry rollout approve pos --wave lab --reason works");
  await runs("s-2", "1.3.0");
  await runs("s-4", "1.2.0");
  await run("skerry site release s-4 --reason counted");
  expect(await run("skerry-agent release --config ../s-4.yaml")).toBe("The hold is released.\n");
  await runs("s-4", "1.3.0");
  await runIs("pos-4", "completed");
  expect(await run("skerry audit verify")).toContain("none changed or missing");
}

test("from the data folders: the run ends, the waiting machine joins, and a new version follows", async () => {
  fleet = await openStoredFleet("0.2.0", undo);
  await fleet.startHub();
  await expectAllThatWasStored();
  // These come back from the backup in the cluster.
  for (const key of ["report.key", "box.key"]) rmSync(join(fleet.dir, "s-1", key));
  await startSites("s-1", "s-2", "s-3", "s-4");
  await finishTheRun();

  await run("skerry site accept s-5 --batch spring --key ../keys/site --group-key north=../keys/north.key");
  // On another machine than its own, a waiting agent would make new keys.
  fleet.edit("s-5/machine", () => readMachine().id);
  await startSites("s-5");
  await runs("s-5", "1.3.0");

  for (const file of ["bundles/pos/bundle.yaml", "bundles/pos/manifests/till.yaml", "rollouts/pos.yaml"]) {
    fleet.edit(`fleet/${file}`, (text) => text.replaceAll("1.3.0", "1.4.0").replace(", approve: 1", ""));
  }
  await run("git commit -am 1.4.0");
  await run("skerry bundle build bundles/pos");
  await run("skerry bundle sign pos@1.4.0 --key ../keys/pos");
  await run("skerry bundle publish pos@1.4.0");
  await run("git push origin HEAD:main");
  for (const site of ["s-1", "s-2", "s-4", "s-5"]) await runs(site, "1.4.0");
  await runIs("pos-5", "completed");
  const retired = await fleet.run("skerry-agent status -o json --config ../s-3.yaml");
  expect(JSON.parse(retired.out)).toMatchObject({ bundles: [{ committed: "1.2.0" }] });
});

test("from the backup, with the keys and the certificate in it", async () => {
  fleet = await openStoredFleet("0.2.0", undo);
  for (const lost of ["hub", "keys/assign", "hook-secret"]) rmSync(join(fleet.dir, lost), { recursive: true });
  await run("skerry-hub restore ../backup.db --config ../hub.yaml");
  await fleet.startHub();
  await expectAllThatWasStored();
  await startSites("s-1", "s-2", "s-3", "s-4");
  await runIs("pos-4", "paused");
  // The hub refuses until it has read the fleet repository.
  await eventually(() => run("skerry rollout resume pos --reason restored"));
  await finishTheRun();
});

test("from the dump of PostgreSQL", NEEDS_POSTGRES, async () => {
  const server = await PostgresServer.start();
  undo.add(() => server.remove());
  fleet = await openStoredFleet("0.2.0", undo);
  const url = await server.database("skerry");
  // Lines with a backslash are commands of psql.
  await server.sql(fleet.read("postgres.sql").replaceAll(/^\\.*/gm, ""), url);
  for (const file of ["hub.db", "hub.db-wal"]) rmSync(join(fleet.dir, "hub", file));
  fleet.edit("hub.yaml", (text) => `${text}store: { postgres: "${url}" }\n`);
  await fleet.startHub();
  await expectAllThatWasStored();
  await startSites("s-1", "s-2", "s-3", "s-4");
  await finishTheRun();
});
