import { expect } from "vitest";
import type { FleetView } from "../../../../shared/contract/api/fleet.ts";
import { eventually, type FleetStory } from "../fleet-story.ts";
import type { ReleasedFleet } from "./released-fleet.ts";

const SITES = ["s-1", "s-2", "s-3", "s-4"];
const WAITING = ["s-2 loyalty", "s-2 menu", "s-4 loyalty", "s-4 pos", "s-4 signage"];

async function expectToWait(story: FleetStory, expected: readonly string[]): Promise<void> {
  await eventually(async () => {
    const waiting = (await story.get<FleetView>("fleet")).sites.flatMap(({ id, behind = [] }) =>
      behind.filter(({ reason }) => reason === "upgrade").map(({ bundle }) => `${id} ${bundle}`),
    );
    expect(waiting.toSorted()).toEqual(expected);
  });
}

export const FLEET_0_5_0: ReleasedFleet = {
  sites: SITES,
  runs: { "stock-4": "paused" },
  updates: ["s-4 kiosk 1.0.0 spring"],
  // After the freeze, `kiosk-3` brings s-2 the site record with its new label.
  unsent: ["s-2 kiosk 1.0.0"],
  waiting: ["s-2 loyalty 1.0.0", "s-2 menu 1.1.0", "s-4 loyalty 1.0.0", "s-4 pos 1.2.0", "s-4 signage 1.2.0"],

  expectStored: (story) => expectToWait(story, WAITING),

  async goOn(story) {
    const everRan = (bundle: string) => story.everRanAt(SITES, bundle);
    expect(await story.run("skerry fleet resume --reason early")).toMatch(
      /^cancelled the freeze .*pos from 1\.1\.0 to 1\.2\.0 at s-4 waits for `skerry rollout resume pos /ms,
    );
    await story.runs(SITES, "stock", "1.3.0 spring");
    await expectToWait(story, WAITING);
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
    await expectToWait(story, []);
    for (const bundle of ["menu", "loyalty"]) expect((await everRan(bundle))[0]).toBe("1.0.0");
  },
};
