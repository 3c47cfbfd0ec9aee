import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import type { FleetView } from "../../shared/api/fleet.ts";
import { objectAt } from "../../shared/kubernetes/kube-object.ts";
import { NEEDS_POSTGRES } from "../contract/store/postgres-server.ts";
import { Undo } from "../lab/demo/undo.ts";
import { eventually, FleetStory } from "../lab/released/fleet-story.ts";
import { OPENED_AT, openStoredFleet, type StoredFleet } from "../lab/released/stored-fleet.ts";
import { releasedPrograms } from "../support/released-programs.ts";

/**
 * The present programs go on with a fleet of release 0.4.0 (`test/golden/released/README.md`). The
 * tests judge by the clusters, the commands and the API, and never read the hub's database.
 */

const LONG = { timeout: 900_000 };
const SITES = ["s-1", "s-2", "s-3", "s-4"];
const AFTER_THE_FREEZE = "2026-12-29T00:10:00Z";
const [SPRING, SUMMER, AUTUMN] = ["1.0.0 spring", "1.1.0 summer", "1.2.0 autumn"];
const [OLD, NEW] = ["old-password", "new-password"];

const undo = new Undo();
let fleet: StoredFleet;
let story: FleetStory;
afterEach(() => undo.all());

async function open({ sites = SITES, at = OPENED_AT["0.4.0"] as string } = {}): Promise<void> {
  fleet = await openStoredFleet("0.4.0", undo, { at });
  story = new FleetStory(fleet);
  await story.addClusters(sites);
}

const atEachSite = <T>(read: (site: string) => Promise<T>): Promise<T[]> => Promise.all(SITES.map(read));
const everRan = (bundle: string): Promise<string[][]> => atEachSite((site) => story.everRan(site, bundle));

async function dataOf(site: string, path: string, key: string): Promise<string> {
  return String(objectAt(await story.kube(site, "GET", `/api/v1/namespaces/${path}`), "data")[key]);
}

const passwords = () => atEachSite(async (site) => atob(await dataOf(site, "loyalty/secrets/db", "password")));
/** The bundle says `front`. A person has changed that to `back` during the suspension at s-3. */
const printer = () => dataOf("s-3", "stock/configmaps/printer", "address");

async function expectAllThatWasStored(): Promise<void> {
  await story.expectStoredEventsAndAudit();
  const { sites } = await story.get<FleetView>("fleet");
  expect(sites.map(({ id, bundles }) => [id, ...bundles.map(({ bundle, version }) => `${bundle} ${version}`)])).toEqual(
    [
      ["s-1", "kiosk 1.0.0", "loyalty 1.0.0", "pos 1.2.0", "signage 1.1.0", "stock 1.1.0"],
      ["s-2", "kiosk 1.0.0", "loyalty 1.0.0", "pos 1.1.0", "signage 1.1.0", "stock 1.0.0"],
      ["s-3", "kiosk 1.0.0", "loyalty 1.0.0", "pos 1.1.0", "signage 1.1.0", "stock 1.1.0"],
      ["s-4", "kiosk 1.0.0", "loyalty 1.0.0", "pos 1.1.0", "signage 1.2.0", "stock 1.1.0"],
    ],
  );
  const status = await story.run("skerry fleet status");
  expect(status).toMatch(/holidays.*\n.*ends by itself on 29 Dec at 00:00/);
  expect(status).toMatch(/^! pos 1\.2\.0 is paused.*\n.*the receipts are too long/m);
  expect(status).toMatch(/^✗ kiosk 1\.1\.0 is paused.*\n?.*failed/m);
  expect(status).toMatch(/s-3: stock is suspended until .*16:43.*another printer/);
  expect(await story.run("skerry site show s-2")).toContain("skerry site retry s-2");
  expect(await story.run("skerry rollout history signage")).toMatch(
    /^signage-3 .*ada: the prices are wrong.*^signage-2 +1\.1\.0, completed.*^signage-1 +1\.0\.0, completed/ms,
  );
}

/** s-4 was offline during the revert. Its rollback passes the freeze, and touches no other site. */
async function expectRevertToEnd(): Promise<void> {
  await story.runs(SITES, "signage", SUMMER);
  await story.runIs("signage-3", "reverted");
  expect(await everRan("signage")).toEqual([[SUMMER], [SUMMER], [SUMMER], [SUMMER, AUTUMN]]);
}

/** Each new password restarts the Pods, so the ReplicaSets show that only the later sites changed. */
async function expectRotationToEnd(): Promise<void> {
  await story.runIs("loyalty-2", "completed");
  await eventually(async () => expect(await passwords()).toEqual([NEW, NEW, NEW, NEW]));
  expect((await everRan("loyalty")).map((templates) => templates.length)).toEqual([1, 2, 2, 2]);
}

/** The pause of a person, the pause after a failure and the pin have kept every site as it was. */
async function expectPausesAndPinToHold(): Promise<void> {
  expect(await everRan("pos")).toEqual([[AUTUMN], [SUMMER], [SUMMER], [SUMMER]]);
  expect(await everRan("kiosk")).toEqual([[SPRING], [SPRING], [SPRING], [SPRING]]);
  expect(await everRan("stock")).toEqual([[SUMMER], [SPRING], [SUMMER], [SUMMER]]);
  for (const id of ["pos-3", "kiosk-2"]) await story.runIs(id, "paused");
}

test("from the data folders: freeze, pause, pin and suspension hold, and end one by one", LONG, async () => {
  await open();
  await fleet.startHub();
  await expectAllThatWasStored();
  story.startAgents();
  await expectRevertToEnd();
  await story.runIs("loyalty-2", "paused");
  expect(await passwords()).toEqual([NEW, OLD, OLD, OLD]);

  await story.run("skerry fleet resume --reason early");
  await expectRotationToEnd();
  await expectPausesAndPinToHold();

  await story.run("skerry rollout resume pos --reason accepted");
  await story.runs(SITES, "pos", AUTUMN);
  await story.runIs("pos-3", "completed");
  expect([await story.everRan("s-2", "stock"), await printer()]).toEqual([[SPRING], "back"]);

  await story.run("skerry site retry s-2 --reason repaired");
  await story.runs(["s-2"], "stock", SUMMER);
  await story.run("skerry site resume s-3 --reason repaired");
  await eventually(async () => expect(await printer()).toBe("front"));

  await story.runIs("kiosk-2", "paused");
  expect(await everRan("kiosk")).toEqual([[SPRING], [SPRING], [SPRING], [SPRING]]);
  expect(await everRan("signage")).toEqual([[SUMMER], [SUMMER], [SUMMER], [SUMMER, AUTUMN]]);
  expect(await story.run("skerry audit verify")).toContain("none changed or missing");
});

test("days later, the freeze and the suspension have ended, and the pauses and the pin have not", LONG, async () => {
  await open({ at: AFTER_THE_FREEZE });
  await fleet.startHub();
  story.startAgents();
  await expectRevertToEnd();
  expect(await story.run("skerry fleet status")).not.toContain("holidays");
  await expectRotationToEnd();
  await eventually(async () => expect(await printer()).toBe("front"));
  await expectPausesAndPinToHold();
});

test("reverts pass the freeze and the pause, and end on the earlier version and password", LONG, async () => {
  await open();
  await fleet.startHub();
  // No agent runs yet, so the hub has only what 0.4.0 stored.
  for (const name of ["pos", "loyalty"]) {
    await eventually(() => story.run(`skerry rollout revert ${name} --reason broken`));
  }
  story.startAgents();
  await story.runs(SITES, "pos", SUMMER);
  for (const id of ["pos-3", "loyalty-2"]) await story.runIs(id, "reverted");
  await eventually(async () => expect(await passwords()).toEqual([OLD, OLD, OLD, OLD]));
  expect(await everRan("pos")).toEqual([[SUMMER, AUTUMN], [SUMMER], [SUMMER], [SUMMER]]);
  expect((await everRan("loyalty")).slice(1)).toEqual([[SPRING], [SPRING], [SPRING]]);
});

test("a file that went down during the freeze moves no site until the freeze ends", LONG, async () => {
  await open();
  const old = await fleet.startHub(releasedPrograms("0.4.0", undo));
  fleet.edit("fleet/rollouts/stock.yaml", (text) => text.replace("1.1.0", "1.0.0").replace("summer", "spring"));
  await story.run("git commit -am back");
  await story.run("git push origin HEAD:main");
  await story.runIs("stock-3", "paused");
  await old.stop();

  await fleet.startHub();
  story.startAgents();
  await expectRevertToEnd();
  expect(await story.run("skerry fleet events")).toContain("stock from 1.1.0 to 1.0.0 at s-1, s-3, s-4 waits");
  expect(await everRan("stock")).toEqual([[SUMMER], [SPRING], [SUMMER], [SUMMER]]);

  await story.run("skerry fleet resume --freeze 2026-12-27 --reason early");
  // The bundle is still suspended at s-3.
  await story.runs(["s-1", "s-2", "s-4"], "stock", SPRING);
});

test("from the backup: the revert goes on after a resume, and the freeze still holds", LONG, async () => {
  await open();
  await story.restoreBackup();
  await fleet.startHub();
  await expectAllThatWasStored();
  story.startAgents();
  // The hub refuses until it has read the fleet repository.
  await eventually(() => story.run("skerry fleet resume --reason restored"));
  await expectRevertToEnd();
  expect(await story.run("skerry fleet status")).toMatch(/holidays.*\n.*ends by itself on 29 Dec at 00:00/);
  expect(await passwords()).toEqual([NEW, OLD, OLD, OLD]);

  await story.run("skerry fleet resume --freeze 2026-12-27 --reason early");
  await expectRotationToEnd();
  await expectPausesAndPinToHold();
});

test("from the dump of PostgreSQL", { ...LONG, ...NEEDS_POSTGRES }, async () => {
  await open();
  await story.loadDump(undo);
  await fleet.startHub();
  await expectAllThatWasStored();
  story.startAgents();
  await expectRevertToEnd();
  expect(await passwords()).toEqual([NEW, OLD, OLD, OLD]);
  await story.run("skerry fleet resume --reason early");
  await expectRotationToEnd();
  await expectPausesAndPinToHold();
});

test("without a hub, an agent on another node goes on from the state in the cluster", LONG, async () => {
  await open({ sites: ["s-3"] });
  // The other node has only the copied files. The file `acting` lets its agent run as in a Pod.
  for (const name of ["copy", "acting"]) {
    cpSync(join(fleet.dir, "s-3", name), join(fleet.dir, "box2", name), { recursive: true });
  }
  writeFileSync(join(fleet.dir, "box2.yaml"), fleet.read("s-3.yaml").replace("dataDir: s-3", "dataDir: box2"));
  await story.kube("s-3", "DELETE", "/api/v1/namespaces/loyalty/secrets/db");

  const successor = fleet.startAgent("box2");
  await successor.line(({ msg }) => msg === "the agent moved from node s-3 to node box2", 300_000);
  // To repair the Secret, the agent needs the site's key, its older record, and the bundle's files.
  await eventually(async () => expect(await dataOf("s-3", "loyalty/secrets/db", "password")).toBe(btoa(OLD)));
  const status = await story.run("skerry-agent status --config ../box2.yaml");
  expect(status).toMatch(/stock is suspended until 2026-12-26T16:43:53Z.*another printer/);
  expect(await printer()).toBe("back");
  for (const bundle of ["pos", "signage", "stock"]) expect(await story.everRan("s-3", bundle)).toEqual([SUMMER]);
});
