import { afterEach, expect, test } from "vitest";
import { objectAt } from "../../shared/kubernetes/kube-object.ts";
import { Undo } from "../lab/demo/undo.ts";
import { eventually, FleetStory } from "../lab/released/fleet-story.ts";
import {
  ADOPT,
  everRanAt,
  expectShipAtHub,
  LONG,
  REPORT_STORED,
  testCliAndBackups,
} from "../lab/released/fleet-tests.ts";
import { openStoredFleet } from "../lab/released/stored-fleet.ts";
import { releasedPrograms } from "../support/released-programs.ts";

/** The present programs go on with a fleet of release 0.8.0 (`test/golden/released/README.md`). */

const SITES = ["s-1", "s-2", "s-3", "ship"];

const undo = new Undo();
afterEach(() => undo.all());

async function expectStoredState(story: FleetStory): Promise<void> {
  await story.expectStoredEventsAndAudit();
  await story.runIs("pos-3", "rolling");
  await story.runIs("signage-2", "completed");
  await expectShipAtHub(story, "1.0.0", "1.0.0");
}

async function expectUpdatedShip(story: FleetStory): Promise<void> {
  expect(await story.everRan("ship", "pos")).toEqual(["1.1.0 spring", "1.2.0 spring"]);
  expect(await story.everRan("ship", "signage")).toEqual(["1.0.0 spring", "1.1.0 spring"]);
  const secret = await story.kube("ship", "GET", "/api/v1/namespaces/pos/secrets/db");
  expect(objectAt(secret, "data")).toEqual({ password: btoa("first") });
  await expectShipAtHub(story, "1.2.0", "1.1.0");
}

test("no site moves, the owner's hold and approval last, and both drives are still good", LONG, async () => {
  const fleet = await openStoredFleet("0.8.0", undo);
  const story = new FleetStory(fleet);
  const everRan = (bundle: string) => everRanAt(story, SITES, bundle);
  await story.addClusters(SITES);
  await fleet.startHub();
  await expectStoredState(story);
  story.startAgents();
  await story.runs(["s-1", "s-3"], "pos", "1.2.0 spring");
  await story.runs(["s-2"], "pos", "1.1.0 spring");
  expect(await story.run("skerry drive read ../drive-returned")).toContain(REPORT_STORED);
  await expectShipAtHub(story, "1.1.0", "1.0.0");
  expect(await everRan("pos")).toEqual(["1.2.0", "1.1.0", "1.2.0", "1.1.0"]);
  expect(await everRan("signage")).toEqual(["1.1.0", "1.0.0", "1.1.0", "1.0.0"]);

  await story.run("skerry-agent release --config ../s-2.yaml");
  await story.runs(["s-2"], "pos", "1.2.0 spring");
  await story.run(ADOPT);
  expect(await story.run("skerry drive read ../drive")).toContain(REPORT_STORED);
  await expectUpdatedShip(story);

  // The owner had approved only `pos`.
  expect(await story.everRan("s-2", "signage")).toEqual(["1.0.0 spring"]);
  await story.run("skerry-agent approve signage@1.1.0 --who owner --config ../s-2.yaml");
  await story.runs(["s-2"], "signage", "1.1.0 spring");
  expect(await story.run("skerry audit verify")).toContain("none changed or missing");
});

test.each(["this release", "0.8.0"])(
  "an agent of 0.8.0 adopts an old drive that `skerry` of %s has written again",
  LONG,
  async (release) => {
    const old = releasedPrograms("0.8.0", undo);
    const desk = release === "0.8.0" ? old : undefined;
    const fleet = await openStoredFleet("0.8.0", undo);
    const story = new FleetStory(fleet);
    await story.addClusters(["ship"]);
    fleet.startAgent("ship", old);
    await fleet.startHub();
    await eventually(async () =>
      expect(await story.run("skerry drive write ../drive-returned ship", desk)).toContain("pos 1.2.0"),
    );
    await story.run(ADOPT.replace("drive", "drive-returned"), old);
    expect(await story.run("skerry drive read ../drive-returned", desk)).toContain(REPORT_STORED);
    await expectUpdatedShip(story);
  },
);

test("an agent of 0.8.0 leaves a reverted version, although the report of it was lost", LONG, async () => {
  const old = releasedPrograms("0.8.0", undo);
  const fleet = await openStoredFleet("0.8.0", undo);
  const story = new FleetStory(fleet);
  await story.addClusters(["ship"]);
  fleet.startAgent("ship", old);
  await fleet.startHub();
  const visit = async (line: string): Promise<void> => {
    await eventually(async () => expect(await story.run("skerry drive write ../drive ship")).toContain(line));
    await story.run(ADOPT, old);
  };
  await visit("signage 1.1.0");
  expect(await story.inCluster("ship", "signage", "pods")).toContain("1.1.0 spring");
  await story.run("skerry rollout revert signage --reason wrong");
  await visit("signage 1.0.0 (a rollback");
  await eventually(async () => expect(await story.inCluster("ship", "signage", "pods")).toEqual(["1.0.0 spring"]));
});

testCliAndBackups("0.8.0", undo, {
  expectStoredState,
  inSiteList: "1.2.0",
  async pipeline(story, old) {
    await story.run("skerry release --all --dry-run", old);
    await eventually(async () =>
      expect(await story.run("skerry rollout plan rollouts/signage.yaml", old)).toContain("s-1"),
    );
    await story.run("skerry release --all", old);
  },
});
