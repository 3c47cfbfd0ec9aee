import { afterEach, expect, test } from "vitest";
import type { FleetView } from "../../shared/api/fleet.ts";
import { NEEDS_POSTGRES } from "../contract/store/postgres-server.ts";
import { Undo } from "../lab/demo/undo.ts";
import { eventually, FleetStory } from "../lab/released/fleet-story.ts";
import { openStoredFleet } from "../lab/released/stored-fleet.ts";

/** The present programs go on with a fleet of release 0.6.0 (`test/golden/released/README.md`). */

const LONG = { timeout: 900_000 };
const SITES = ["s-1", "s-2", "s-3", "s-4"];

const undo = new Undo();
afterEach(() => undo.all());

async function expectStoredState(story: FleetStory): Promise<void> {
  await story.expectStoredEventsAndAudit();
  await story.runIs("pos-2", "paused");
  await story.runIs("screens-2", "reverted");
  const { sites } = await story.get<FleetView>("fleet");
  expect(sites.map(({ networkSettings }) => networkSettings?.state)).toEqual([
    undefined,
    "given-up",
    "in-use",
    "in-use",
  ]);
}

test("no site moves, the settings and the result of an action last, and the run goes on", LONG, async () => {
  const fleet = await openStoredFleet("0.6.0", undo);
  const story = new FleetStory(fleet);
  const everRan = (bundle: string): Promise<string[]> =>
    Promise.all(SITES.map(async (site) => (await story.everRan(site, bundle)).join(", ").replaceAll(" spring", "")));
  await story.addClusters(SITES);
  await fleet.startHub();
  await expectStoredState(story);
  story.startAgents();
  await story.runs(SITES, "menu", "1.1.0 spring");
  await story.runs(SITES.slice(1), "pos", "1.0.0 spring");
  await eventually(async () =>
    expect(await story.run("skerry network status")).toMatch(/^s-3, s-4 +in use: keep-alive 20s$/m),
  );

  // A second run of the Job would have another time.
  expect(await story.run("skerry site run s-1 pos printer-test --param PRINTER=back --id receipt --reason again")).toBe(
    "printed a receipt\ns-1: printer-test succeeded with exit code 0 (started 2026-12-29T21:38:33Z)\n",
  );

  const token = await story.run("skerry-hub token create --config ../hub.yaml --name bob --role approver");
  fleet.edit("tokens/ada", () => token);
  await story.run("skerry rollout resume pos --reason online");
  await eventually(() =>
    story.run("skerry rollout approve pos --wave lab --reason checked --token-file ../tokens/ada"),
  );
  await story.runs(SITES, "pos", "1.1.0 spring");
  await story.runIs("pos-2", "completed");
  expect(await everRan("menu")).toEqual(["1.1.0", "1.1.0", "1.1.0", "1.1.0"]);
  expect(await everRan("signage")).toEqual(["1.1.0", "1.1.0", "1.1.0", "1.1.0"]);
  expect(await everRan("kiosk")).toEqual(["1.0.0", "1.0.0", "", ""]);
  expect(await story.run("skerry audit verify")).toContain("none changed or missing");
});

test("the backup has the same runs and settings", LONG, async () => {
  const fleet = await openStoredFleet("0.6.0", undo);
  const story = new FleetStory(fleet);
  await story.restoreBackup();
  await fleet.startHub();
  // The hub refuses until it has read the fleet repository.
  await eventually(() => story.run("skerry fleet resume --reason restored"));
  await expectStoredState(story);
});

test("the dump of PostgreSQL has the same runs and settings", { ...LONG, ...NEEDS_POSTGRES }, async () => {
  const fleet = await openStoredFleet("0.6.0", undo);
  const story = new FleetStory(fleet);
  await story.loadDump(undo);
  await fleet.startHub();
  await expectStoredState(story);
});
