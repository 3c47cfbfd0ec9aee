import { afterEach, expect, test } from "vitest";
import type { FleetView } from "../../shared/api/fleet.ts";
import { objectAt } from "../../shared/kubernetes/kube-object.ts";
import { NEEDS_POSTGRES } from "../contract/store/postgres-server.ts";
import { Undo } from "../lab/demo/undo.ts";
import { eventually, FleetStory } from "../lab/released/fleet-story.ts";
import { openStoredFleet } from "../lab/released/stored-fleet.ts";

/** The present programs go on with a fleet of release 0.7.0 (`test/golden/released/README.md`). */

const LONG = { timeout: 900_000 };
const SITES = ["s-1", "s-2", "s-3", "s-4"];
const SPOOLER = "/apis/apps/v1/namespaces/kiosk/deployments/spooler";

const undo = new Undo();
afterEach(() => undo.all());

async function expectStoredState(story: FleetStory): Promise<void> {
  await story.expectStoredEventsAndAudit();
  await story.runIs("pos-2", "paused");
  await story.runIs("printer-2", "rolling");
  await story.runIs("screens-1", "completed");
  await eventually(async () =>
    expect((await story.get<FleetView>("fleet")).crashes).toMatchObject([
      { bundle: "pos", version: "1.1.0", verdict: "blamed", cause: { reason: "OOMKilled" }, revertsTo: "1.0.0" },
    ]),
  );
}

test("the blame lasts, the object finishes its move, and the renamed rollout can be reverted", LONG, async () => {
  const fleet = await openStoredFleet("0.7.0", undo);
  const story = new FleetStory(fleet);
  const everRan = (bundle: string): Promise<string[]> =>
    Promise.all(SITES.map(async (site) => (await story.everRan(site, bundle)).join(", ").replaceAll(" spring", "")));
  const spoolers = () =>
    Promise.all(SITES.map(async (site) => objectAt(await story.kube(site, "GET", SPOOLER), "metadata")));
  const owners = async () => (await spoolers()).map((metadata) => objectAt(metadata, "labels")["skerry.dev/bundle"]);
  const uids = async () => (await spoolers()).map(({ uid }) => uid);
  await story.addClusters(SITES);
  const storedUids = await uids();
  await fleet.startHub();
  await expectStoredState(story);
  story.startAgents();
  await story.runs(SITES, "kiosk", "1.1.0 spring");
  await story.runs(["s-1", "s-2"], "pos", "1.1.0 spring");
  await expectStoredState(story);
  expect(await owners()).toEqual(["printer", "kiosk", "kiosk", "kiosk"]);
  expect(await everRan("signage")).toEqual(["1.1.0", "1.1.0", "1.1.0", "1.1.0"]);

  await story.run("skerry rollout revert pos --reason crashes");
  await story.run("skerry rollout revert screens --reason blank");
  const token = await story.run("skerry-hub token create --config ../hub.yaml --name bob --role approver");
  fleet.edit("tokens/ada", () => token);
  await eventually(() =>
    story.run("skerry rollout approve printer --wave lab --reason checked --token-file ../tokens/ada"),
  );
  await story.runs(SITES, "pos", "1.0.0 spring");
  await story.runs(SITES, "signage", "1.0.0 spring");
  await story.runs(SITES, "printer", "1.1.0 spring");
  await eventually(async () => expect(await owners()).toEqual(["printer", "printer", "printer", "printer"]));
  expect(await uids()).toEqual(storedUids);
  expect(await everRan("pos")).toEqual(["1.0.0, 1.1.0", "1.0.0, 1.1.0", "1.0.0", "1.0.0"]);
  expect(await story.run("skerry audit verify")).toContain("none changed or missing");
});

test("the backup has the same runs, and blames the same version", LONG, async () => {
  const fleet = await openStoredFleet("0.7.0", undo);
  const story = new FleetStory(fleet);
  await story.restoreBackup();
  await fleet.startHub();
  // The hub refuses until it has read the fleet repository.
  await eventually(() => story.run("skerry fleet resume --reason restored"));
  await expectStoredState(story);
});

test("the dump of PostgreSQL has the same runs, and blames the same version", {
  ...LONG,
  ...NEEDS_POSTGRES,
}, async () => {
  const fleet = await openStoredFleet("0.7.0", undo);
  const story = new FleetStory(fleet);
  await story.loadDump(undo);
  await fleet.startHub();
  await expectStoredState(story);
});
