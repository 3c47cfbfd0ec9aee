import { afterEach, expect, test } from "vitest";
import type { FleetView } from "../../shared/api/fleet.ts";
import { NEEDS_POSTGRES, PostgresServer } from "../contract/store/postgres-server.ts";
import { Undo } from "../lab/demo/undo.ts";
import { eventually, FleetStory } from "../lab/released/fleet-story.ts";
import { openStoredFleet, type StoredFleet } from "../lab/released/stored-fleet.ts";
import { releasedPrograms } from "../support/released-programs.ts";

/** The present programs go on with a fleet of release 0.5.0 (`test/golden/released/README.md`). */

const LONG = { timeout: 900_000 };
const SITES = ["s-1", "s-2", "s-3", "s-4"];
const WAITING = ["s-2 loyalty", "s-2 menu", "s-4 loyalty", "s-4 pos", "s-4 signage"];

const undo = new Undo();
let fleet: StoredFleet;
let story: FleetStory;
afterEach(() => undo.all());

async function open(): Promise<void> {
  fleet = await openStoredFleet("0.5.0", undo);
  story = new FleetStory(fleet);
}

const everRan = (bundle: string): Promise<string[]> =>
  Promise.all(SITES.map(async (site) => (await story.everRan(site, bundle)).join(", ").replaceAll(" spring", "")));

async function expectToWait(expected: readonly string[]): Promise<void> {
  await eventually(async () => {
    const waiting = (await story.get<FleetView>("fleet")).sites.flatMap(({ id, behind = [] }) =>
      behind.filter(({ reason }) => reason === "upgrade").map(({ bundle }) => `${id} ${bundle}`),
    );
    expect(waiting.toSorted()).toEqual(expected);
  });
}

test("the run and the rollback go on, and the other sites move only when a person allows it", LONG, async () => {
  await open();
  await story.addClusters(SITES);
  await (await fleet.startHub()).kill();
  await expect(fleet.startHub(releasedPrograms("0.5.0", undo))).rejects.toThrow("was upgraded by");
  await fleet.startHub();
  await story.expectStoredEventsAndAudit();
  story.startAgents();
  await story.runs(SITES, "kiosk", "1.0.0 spring");
  expect(await everRan("stock")).toEqual(["1.3.0", "1.2.0", "1.2.0", "1.2.0"]);

  expect(await story.run("skerry fleet resume --reason early")).toMatch(
    /^cancelled the freeze .*pos from 1\.1\.0 to 1\.2\.0 at s-4 waits for `skerry rollout resume pos /ms,
  );
  await story.runs(SITES, "stock", "1.3.0 spring");
  await expectToWait(WAITING);
  expect(await story.run("skerry fleet status")).toMatch(/s-2.*the hub was upgraded/);
  expect(await everRan("pos")).toEqual(["1.2.0", "1.2.0", "1.2.0", "1.1.0"]);

  await story.run("skerry rollout resume pos --reason checked");
  await story.runs(SITES, "pos", "1.2.0 spring");
  expect(await everRan("signage")).toEqual(["1.2.0", "1.2.0", "1.2.0", "1.1.0"]);
  expect(await everRan("menu")).toEqual(["1.0.0", "1.0.0", "1.1.0", "1.1.0"]);
  expect(await everRan("loyalty")).toEqual(["1.0.0", "1.0.0", "1.0.0 summer", "1.0.0"]);

  expect((await story.run("skerry fleet resume --reason checked")).trim().split("\n").toSorted()).toEqual([
    "allowed the change of loyalty 1.0.0 to other values at s-2, s-4",
    "allowed the change of menu from 1.0.0 to 1.1.0 at s-2",
    "allowed the change of signage from 1.1.0 to 1.2.0 at s-4",
  ]);
  await story.runs(SITES, "signage", "1.2.0 spring");
  await story.runs(SITES.slice(1), "menu", "1.1.0 spring");
  await story.runs(SITES.slice(1), "loyalty", "1.0.0 summer");
  await expectToWait([]);
  for (const bundle of ["menu", "loyalty"]) expect((await everRan(bundle))[0]).toBe("1.0.0");
  expect(await story.run("skerry audit verify")).toContain("none changed or missing");
});

test("from the backup: the same sites wait, also after the restore is resumed", LONG, async () => {
  await open();
  await story.restoreBackup();
  await fleet.startHub();
  // The hub refuses until it has read the fleet repository.
  await eventually(() => story.run("skerry fleet resume --reason restored"));
  await expectToWait(WAITING);
});

test("from the dump of PostgreSQL: the same sites wait", { ...LONG, ...NEEDS_POSTGRES }, async () => {
  await open();
  await story.loadDump(undo);
  await fleet.startHub();
  await story.expectStoredEventsAndAudit();
  await expectToWait(WAITING);
});

test("after a move to PostgreSQL before the first start, the same sites wait", {
  ...LONG,
  ...NEEDS_POSTGRES,
}, async () => {
  await open();
  const server = await PostgresServer.start();
  undo.add(() => server.remove());
  const url = await server.database("skerry");
  await story.run(`skerry-hub migrate --config ../hub.yaml --to ${url}`);
  fleet.edit("hub.yaml", (text) => `${text}store: { postgres: "${url}" }\n`);
  await fleet.startHub();
  await expectToWait(WAITING);
});
