import { afterEach, describe, expect, test } from "vitest";
import { NEEDS_POSTGRES } from "../contract/store/postgres-server.ts";
import { Undo } from "../lab/demo/undo.ts";
import { eventually, FleetStory } from "../lab/released/fleet-story.ts";
import { FLEETS } from "../lab/released/fleets/list.ts";
import { longUnlessLast, OPENED_AT, openStoredFleet, RELEASES } from "../lab/released/stored-fleet.ts";

/**
 * The present programs go on with the fleet that each release has stored. The tests judge by the
 * clusters, the commands and the API, and never read the hub's database.
 */

const LONG = { timeout: 900_000 };
const WITH_POSTGRES = { ...LONG, ...NEEDS_POSTGRES };

const undo = new Undo();
afterEach(() => undo.all());

describe.each(RELEASES)("the fleet of %s", (release) => {
  const { sites, places, runs, updates, laterMs = 0, stories = {}, ...steps } = FLEETS[release];
  const long = longUnlessLast(release);
  // That release had no audit log, no backups and no PostgreSQL.
  const isFirst = release === "0.1.0";

  async function open(afterMs = 0): Promise<FleetStory> {
    const at = new Date(Date.parse(OPENED_AT[release]) + afterMs).toISOString();
    return new FleetStory(await openStoredFleet(release, undo, { at }), places);
  }

  async function expectNothingLost(story: FleetStory): Promise<void> {
    for (const [id, phase] of Object.entries(runs)) await story.runIs(id, phase);
    if (!isFirst) await story.expectStoredEventsAndAudit();
    await steps.expectStored?.(story);
  }

  test(`loses nothing, moves no site, and lets people go on${long}`, LONG, async () => {
    const story = await open(laterMs);
    await story.addClusters(sites);
    await steps.prepare?.(story);
    const before = await story.podTemplates();
    // A hub that is killed after its first start must not convert anything twice.
    await (await story.fleet.startHub()).kill();
    await story.fleet.startHub();
    await expectNothingLost(story);
    story.startAgents();
    if (updates !== "no workloads") {
      for (const update of updates) {
        const [site = "", bundle = "", ...wanted] = update.split(" ");
        await story.runs([site], bundle, wanted.join(" "));
      }
      await story.settle(sites.filter((site) => site !== "ship"));
      expect(await story.podTemplates()).toEqual([...before, ...updates].toSorted());
    }
    await steps.goOn(story);
    if (!isFirst) expect(await story.run("skerry audit verify")).toContain("none changed or missing");
  });

  for (const [name, play] of Object.entries(stories)) test(name + long, LONG, async () => play(await open(), undo));

  if (isFirst) return;

  test(`loses nothing in a restore of its backup${long}`, LONG, async () => {
    const story = await open();
    await story.restoreBackup();
    await story.fleet.startHub();
    // The hub refuses until it has read the fleet repository.
    await eventually(() => story.run("skerry fleet resume --reason restored"));
    await expectNothingLost(story);
  });

  test(`loses nothing in PostgreSQL${long}`, WITH_POSTGRES, async () => {
    const story = await open();
    await story.loadDump(undo);
    await story.fleet.startHub();
    await expectNothingLost(story);
  });

  test("loses nothing in a move to PostgreSQL before the first start @long", WITH_POSTGRES, async () => {
    const story = await open();
    await story.moveToPostgres(undo);
    await story.fleet.startHub();
    await expectNothingLost(story);
  });
});
