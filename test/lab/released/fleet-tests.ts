/** The stored fleets of 0.8.0 and later have a ship with USB drives, and share these tests. */
import { expect, test } from "vitest";
import type { FleetView } from "../../../shared/api/fleet.ts";
import { objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { NEEDS_POSTGRES } from "../../contract/store/postgres-server.ts";
import { releasedPrograms } from "../../support/released-programs.ts";
import type { Undo } from "../demo/undo.ts";
import { eventually, FleetStory } from "./fleet-story.ts";
import { openStoredFleet, type Release } from "./stored-fleet.ts";

export const LONG = { timeout: 900_000 };
export const ADOPT = "skerry-agent adopt ../drive --report --config ../ship.yaml";
export const REPORT_STORED = "ship: the hub has stored its report";

/** Lists for each site the versions of the bundle that its cluster has ever had. */
export function everRanAt(story: FleetStory, sites: readonly string[], bundle: string): Promise<string[]> {
  return Promise.all(
    sites.map(async (site) => (await story.everRan(site, bundle)).join(", ").replaceAll(" spring", "")),
  );
}

export async function expectShipAtHub(story: FleetStory, pos: string, signage: string): Promise<void> {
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

export async function passwordAt(story: FleetStory, site: string): Promise<string> {
  const secret = await story.kube(site, "GET", "/api/v1/namespaces/signage/secrets/db");
  return atob(String(objectAt(secret, "data")["password"]));
}

export async function expectUpdatedShip(story: FleetStory): Promise<void> {
  expect(await story.everRan("ship", "pos")).toEqual(["1.1.0 spring", "1.2.0 spring"]);
  expect(await story.everRan("ship", "signage")).toEqual(["1.0.0 spring", "1.1.0 spring"]);
  // The third password has passed no wave, so the drive has an earlier site record.
  expect(await passwordAt(story, "ship")).toBe("second");
  await expectShipAtHub(story, "1.2.0", "1.1.0");
}

async function planAndApply(story: FleetStory, old: string): Promise<void> {
  await eventually(async () => expect(await story.run("skerry plan", old)).toContain("1.1.1"));
  await story.run("skerry apply", old);
}

interface StoredFacts {
  expectStoredState(story: FleetStory): Promise<void>;
  /** The release's `skerry site ls` prints this text. */
  inSiteList: string;
  /** Releases the pushed change with the programs in `old`, as the release's pipeline does. */
  pipeline?(story: FleetStory, old: string): Promise<void>;
}

export function testCliAndBackups(release: Release, undo: Undo, facts: StoredFacts): void {
  const { expectStoredState, inSiteList, pipeline = planAndApply } = facts;

  test(`\`skerry\` of ${release} reads this hub, and its pipeline's commands update a site`, LONG, async () => {
    const old = releasedPrograms(release, undo);
    const fleet = await openStoredFleet(release, undo);
    const story = new FleetStory(fleet);
    await story.addClusters(["s-1"]);
    fleet.startAgent("s-1", old);
    await fleet.startHub();
    await expectStoredState(story);
    for (const command of ["fleet status", "site ls", "site show ship", "rollout ls", "rollout status pos"]) {
      const { out, err } = await fleet.run(`skerry ${command}`, old);
      // The list of sites shows only what differs from the fleet.
      const shown = command === "site ls" ? inSiteList : "1.2.0";
      expect([command, out, err]).toEqual([command, expect.stringContaining(shown), ""]);
    }
    fleet.edit("fleet/bundles/signage/manifests/app.yaml", (text) => text.replace('"1.1.0"', '"1.1.1"'));
    // The registry of the stored fleet no longer exists.
    fleet.edit("fleet/bundles/signage/bundle.yaml", (text) => text.replace(/^imageMirror: .*\n/m, ""));
    await story.run("git commit --all --message Signage");
    await story.run("git push");
    await pipeline(story, old);
    await story.runs(["s-1"], "signage", "1.1.1 spring");
  });

  test("the backup has the same runs, and the ship's last visit", LONG, async () => {
    const fleet = await openStoredFleet(release, undo);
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
    const fleet = await openStoredFleet(release, undo);
    const story = new FleetStory(fleet);
    await story.loadDump(undo);
    await fleet.startHub();
    await expectStoredState(story);
  });
}

export function testDrives(release: Release, undo: Undo): void {
  test(`an agent of ${release} adopts the drives that both releases of \`skerry\` write`, LONG, async () => {
    const old = releasedPrograms(release, undo);
    const fleet = await openStoredFleet(release, undo);
    const story = new FleetStory(fleet);
    await story.addClusters(["ship"]);
    fleet.startAgent("ship", old);
    await fleet.startHub();
    const visit = async (line: string, desk?: string): Promise<void> => {
      await eventually(async () => expect(await story.run("skerry drive write ../drive ship", desk)).toContain(line));
      await story.run(ADOPT, old);
      expect(await story.run("skerry drive read ../drive", desk)).toContain(REPORT_STORED);
    };
    await visit("pos 1.2.0", old);
    await expectUpdatedShip(story);
    await story.run("skerry rollout revert signage --reason wrong");
    await visit("signage 1.0.0 (a rollback");
    await eventually(async () => expect(await story.inCluster("ship", "signage", "pods")).toEqual(["1.0.0 spring"]));
    expect(await passwordAt(story, "ship")).toBe("first");
  });
}
