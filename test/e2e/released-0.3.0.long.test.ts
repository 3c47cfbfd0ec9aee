import { afterEach, expect, test } from "vitest";
import type { FleetView } from "../../shared/api/fleet.ts";
import { NEEDS_POSTGRES } from "../contract/store/postgres-server.ts";
import { Undo } from "../lab/demo/undo.ts";
import { eventually, FleetStory } from "../lab/released/fleet-story.ts";
import { openStoredFleet, type StoredFleet } from "../lab/released/stored-fleet.ts";

/** The present programs go on with a fleet of release 0.3.0 (`test/golden/released/README.md`). */

const LONG = { timeout: 600_000 };
const SITES = ["s-1", "s-2", "s-3", "s-4"];
const PLACES = { pos: { namespace: "shop", app: "till" }, signage: { namespace: "signs", app: "screen" } };

const undo = new Undo();
let fleet: StoredFleet;
let story: FleetStory;
afterEach(() => undo.all());

async function open(): Promise<void> {
  fleet = await openStoredFleet("0.3.0", undo);
  story = new FleetStory(fleet, PLACES);
  await story.addClusters(SITES);
}

async function expectAllThatWasStored(): Promise<void> {
  await story.expectStoredEventsAndAudit();
  const pos = (version: string, state: string) => ({ bundle: "pos", version, state });
  const signage = (version: string) => ({ bundle: "signage", version, state: "committed" });
  expect((await story.get<FleetView>("fleet")).sites).toMatchObject([
    { id: "s-1", bundles: [pos("1.2.0", "committed"), signage("1.1.0")] },
    { id: "s-2", bundles: [pos("1.2.0", "verifying"), signage("1.1.0")] },
    { id: "s-3", bundles: [pos("1.2.0", "verifying"), signage("1.1.0")] },
    { id: "s-4", bundles: [pos("1.1.0", "committed"), signage("1.2.0")] },
  ]);
  expect(await story.run("skerry rollout history signage")).toMatch(
    /^signage-3 .*ada: the prices are wrong.*^signage-2 +1\.1\.0, completed.*^signage-1 +1\.0\.0, completed/ms,
  );
  expect((await fleet.run("skerry rollout status pos --run pos-1")).out).toMatch(/^canary +passed +2 +2 succeeded/m);
}

/** Both runs end, and no site gets any other version on the way. */
async function expectBothRunsToEnd(): Promise<void> {
  await story.runs(SITES, "signage", "1.1.0 summer");
  await story.runIs("signage-3", "reverted");
  await story.runs(SITES, "pos", "1.2.0 autumn");
  await story.runIs("pos-3", "completed");
  for (const site of ["s-1", "s-2", "s-3"]) {
    expect([await story.everRan(site, "pos"), await story.everRan(site, "signage")]).toEqual([
      ["1.2.0 autumn"],
      ["1.1.0 summer"],
    ]);
  }
  for (const bundle of ["pos", "signage"] as const) {
    expect(await story.everRan("s-4", bundle)).toEqual(["1.1.0 summer", "1.2.0 autumn"]);
  }
  expect(await story.run("skerry audit verify")).toContain("none changed or missing");
}

const imagesAtSite = async (): Promise<string> => (await fleet.run("skerry-agent doctor --config ../s-4.yaml")).out;

test("from the data folders: the offline site goes back, the run completes, and a release follows", LONG, async () => {
  await open();
  await fleet.startHub();
  await expectAllThatWasStored();
  expect(await imagesAtSite()).toMatch(/^ok +images +2 stored .*all verified$/m);
  story.startAgents();
  await expectBothRunsToEnd();
  // The registry is gone, so the third image came from the hub.
  expect(await imagesAtSite()).toMatch(/^ok +images +3 stored .*all verified$/m);

  fleet.edit("fleet/bundles/signage/manifests/app.yaml", (text) => text.replace("1.2.0", "1.3.0"));
  fleet.edit("fleet/rollouts/signage.yaml", (text) => text.replace("autumn", "winter"));
  await story.run("skerry release signage --version 1.3.0");
  await story.runs(SITES, "signage", "1.3.0 winter");
  await story.runIs("signage-4", "completed");
  expect(await story.everRan("s-1", "signage")).toEqual(["1.1.0 summer", "1.3.0 winter"]);
});

test("a revert of the run that is half way ends on what each site had committed before", LONG, async () => {
  await open();
  await fleet.startHub();
  // No agent runs yet, so the hub has only what 0.3.0 stored.
  await eventually(() => story.run("skerry rollout revert pos --reason broken"));
  story.startAgents();
  await story.runs(SITES, "pos", "1.1.0 summer");
  await story.runIs("pos-3", "reverted");
  for (const site of ["s-1", "s-2", "s-3"]) {
    expect(await story.everRan(site, "pos"), site).toEqual(["1.1.0 summer", "1.2.0 autumn"]);
  }
  expect(await story.everRan("s-4", "pos")).toEqual(["1.1.0 summer"]);
});

test("from the backup, with the keys and the certificate in it", LONG, async () => {
  await open();
  await story.restoreBackup();
  await fleet.startHub();
  await expectAllThatWasStored();
  story.startAgents();
  await story.runIs("pos-3", "paused");
  // The hub refuses until it has read the fleet repository.
  await eventually(() => story.run("skerry fleet resume --reason restored"));
  await expectBothRunsToEnd();
});

test("from the dump of PostgreSQL", { ...LONG, ...NEEDS_POSTGRES }, async () => {
  await open();
  await story.loadDump(undo);
  await fleet.startHub();
  await expectAllThatWasStored();
  story.startAgents();
  await expectBothRunsToEnd();
});
