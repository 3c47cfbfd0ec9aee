import { afterEach, expect, test } from "vitest";
import type { FleetView } from "../../shared/api/fleet.ts";
import { objectAt } from "../../shared/kubernetes/kube-object.ts";
import { NEEDS_POSTGRES } from "../contract/store/postgres-server.ts";
import { Undo } from "../lab/demo/undo.ts";
import { eventually, FleetStory } from "../lab/released/fleet-story.ts";
import { openStoredFleet } from "../lab/released/stored-fleet.ts";
import { releasedPrograms } from "../support/released-programs.ts";

/** The present programs go on with a fleet of release 0.8.0 (`test/golden/released/README.md`). */

const LONG = { timeout: 900_000 };
const SITES = ["s-1", "s-2", "s-3", "ship"];
const ADOPT = "skerry-agent adopt ../drive --report --config ../ship.yaml";
const REPORT_STORED = "ship: the hub has stored its report";

const undo = new Undo();
afterEach(() => undo.all());

async function expectShipAtHub(story: FleetStory, pos: string, signage: string): Promise<void> {
  await eventually(async () =>
    expect((await story.get<FleetView>("fleet")).sites.find(({ id }) => id === "ship")).toMatchObject({
      connection: "never",
      visitedAt: expect.any(String),
      bundles: [
        { bundle: "pos", version: pos },
        { bundle: "signage", version: signage },
      ],
    }),
  );
}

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
  const everRan = (bundle: string): Promise<string[]> =>
    Promise.all(SITES.map(async (site) => (await story.everRan(site, bundle)).join(", ").replaceAll(" spring", "")));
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

test("`skerry` of 0.8.0 reads this hub, and its pipeline's commands update a site", LONG, async () => {
  const old = releasedPrograms("0.8.0", undo);
  const fleet = await openStoredFleet("0.8.0", undo);
  const story = new FleetStory(fleet);
  await story.addClusters(["s-1"]);
  fleet.startAgent("s-1", old);
  await fleet.startHub();
  await expectStoredState(story);
  for (const command of ["fleet status", "site ls", "site show ship", "rollout ls", "rollout status pos"]) {
    const { out, err } = await fleet.run(`skerry ${command}`, old);
    expect([command, out, err]).toEqual([command, expect.stringContaining("1.2.0"), ""]);
  }
  fleet.edit("fleet/bundles/signage/manifests/app.yaml", (text) => text.replace('"1.1.0"', '"1.1.1"'));
  // The registry of the stored fleet no longer exists.
  fleet.edit("fleet/bundles/signage/bundle.yaml", (text) => text.replace(/^imageMirror: .*\n/m, ""));
  await story.run("git commit --all --message Signage");
  await story.run("git push");
  await story.run("skerry release --all --dry-run", old);
  await eventually(async () =>
    expect(await story.run("skerry rollout plan rollouts/signage.yaml", old)).toContain("s-1"),
  );
  await story.run("skerry release --all", old);
  await story.runs(["s-1"], "signage", "1.1.1 spring");
});

test("the backup has the same runs, and the ship's last visit", LONG, async () => {
  const fleet = await openStoredFleet("0.8.0", undo);
  const story = new FleetStory(fleet);
  await story.restoreBackup();
  await fleet.startHub();
  // The hub refuses until it has read the fleet repository.
  await eventually(() => story.run("skerry fleet resume --reason restored"));
  await expectStoredState(story);
});

test("the dump of PostgreSQL has the same runs, and the ship's last visit", {
  ...LONG,
  ...NEEDS_POSTGRES,
}, async () => {
  const fleet = await openStoredFleet("0.8.0", undo);
  const story = new FleetStory(fleet);
  await story.loadDump(undo);
  await fleet.startHub();
  await expectStoredState(story);
});
