import { afterEach, expect, test } from "vitest";
import type { EventList, FleetView } from "../../shared/api/fleet.ts";
import { Undo } from "../lab/demo/undo.ts";
import { FleetStory } from "../lab/released/fleet-story.ts";
import {
  ADOPT,
  everRanAt,
  expectShipAtHub,
  expectUpdatedShip,
  LONG,
  passwordAt,
  REPORT_STORED,
  testCliAndBackups,
  testDrives,
} from "../lab/released/fleet-tests.ts";
import { OPENED_AT, openStoredFleet } from "../lab/released/stored-fleet.ts";

/** The present programs go on with a fleet of release 0.9.0 (`test/golden/released/README.md`). */

const SITES = ["s-1", "s-2", "s-3", "ship"];
const UPDATED = ["s-1", "s-3"];
/** By then, `stock` has been unhealthy for longer than the `site.deadline` of `pos`. */
const HOURS_LATER = new Date(Date.parse(OPENED_AT["0.9.0"]) + 3 * 3_600_000).toISOString();

const undo = new Undo();
afterEach(() => undo.all());

async function expectStoredState(story: FleetStory): Promise<void> {
  await story.expectStoredEventsAndAudit();
  for (const id of ["pos-3", "menu-2"]) await story.runIs(id, "rolling");
  await story.runIs("menu-south-2", "paused");
  await story.runIs("signage-2", "completed");
  await expectShipAtHub(story, "1.0.0", "1.0.0");
}

/** Neither the failure in `menu-south` nor the unhealthy `stock` holds a run that 0.9.0 began. */
async function expectSoakingRuns(story: FleetStory): Promise<void> {
  const { runs } = await story.get<FleetView>("fleet");
  for (const id of ["pos-3", "menu-2"]) {
    const run = runs.find((each) => each.id === id);
    expect(run).toMatchObject({ id, phase: "rolling" });
    expect(JSON.stringify(run)).not.toContain('"harm"');
  }
}

test("no site moves, no run pauses, and the claims and both drives are still known", LONG, async () => {
  const fleet = await openStoredFleet("0.9.0", undo, { at: HOURS_LATER });
  const story = new FleetStory(fleet);
  const everRan = (bundle: string) => everRanAt(story, SITES, bundle);
  await story.addClusters(SITES);
  await story.stopPods(UPDATED, "stock");
  await story.kube("s-1", "DELETE", "/api/v1/namespaces/stock/persistentvolumeclaims/data-db-0");
  await fleet.startHub();
  await expectStoredState(story);
  story.startAgents();
  await story.runs(UPDATED, "pos", "1.2.0 spring");
  await story.isUnhealthy(UPDATED, "stock");
  await story.runs(["s-2"], "pos", "1.1.0 spring");
  expect(await story.run("skerry drive read ../drive-returned")).toContain(REPORT_STORED);
  await expectShipAtHub(story, "1.1.0", "1.0.0");
  expect(await everRan("pos")).toEqual(["1.2.0", "1.1.0", "1.2.0", "1.1.0"]);
  expect(await everRan("signage")).toEqual(["1.1.0", "1.0.0", "1.1.0", "1.0.0"]);
  expect(await everRan("menu")).toEqual(["1.1.0", "", "1.0.0", ""]);
  expect(await Promise.all(SITES.map((site) => passwordAt(story, site)))).toEqual([
    "second",
    "first",
    "second",
    "first",
  ]);

  await story.run("skerry-agent release --config ../s-2.yaml");
  await story.runs(["s-2"], "pos", "1.2.0 spring");
  await story.run(ADOPT);
  expect(await story.run("skerry drive read ../drive")).toContain(REPORT_STORED);
  await expectUpdatedShip(story);
  await expectSoakingRuns(story);

  // Only the database of the old agent shows that `s-1` has lost a claim.
  const lost = (await story.get<EventList>("events?limit=1000")).events.filter((event) =>
    JSON.stringify(event).includes("the volume claim was deleted"),
  );
  expect(lost).toMatchObject([{ site: "s-1" }]);
  expect(await story.run("skerry audit verify")).toContain("none changed or missing");
});

testDrives("0.9.0", undo);
testCliAndBackups("0.9.0", undo, { expectStoredState, inSiteList: "pos 1.1.0" });
