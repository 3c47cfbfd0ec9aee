import { expect } from "vitest";
import type { FleetView } from "../../../../shared/contract/api/fleet.ts";
import { eventually, type FleetStory } from "../fleet-story.ts";
import type { ReleasedFleet } from "./released-fleet.ts";

const SITES = ["s-1", "s-2", "s-3", "s-4"];

async function imagesAtSite({ fleet }: FleetStory): Promise<string> {
  return (await fleet.run("skerry-agent doctor --config ../s-4.yaml")).out;
}

export const FLEET_0_3_0: ReleasedFleet = {
  sites: SITES,
  places: { pos: { namespace: "shop", app: "till" }, signage: { namespace: "signs", app: "screen" } },
  runs: { "pos-3": "rolling" },
  updates: ["s-4 pos 1.2.0 autumn", "s-4 signage 1.1.0 summer"],

  async prepare(story) {
    expect(await imagesAtSite(story)).toMatch(/^ok +images +2 stored .*all verified$/m);
  },

  async expectStored(story) {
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
    const archived = await story.fleet.run("skerry rollout status pos --run pos-1");
    expect(archived.out).toMatch(/^canary +passed +2 +2 succeeded/m);
  },

  async goOn(story) {
    await story.runIs("signage-3", "reverted");
    await story.runIs("pos-3", "completed");
    // The registry is gone, so the third image came from the hub.
    expect(await imagesAtSite(story)).toMatch(/^ok +images +3 stored .*all verified$/m);
    story.fleet.edit("fleet/bundles/signage/manifests/app.yaml", (text) => text.replace("1.2.0", "1.3.0"));
    // The file has no waves, so the upgrade steps say how it goes on updating all sites at once.
    story.fleet.edit("fleet/rollouts/signage.yaml", (text) => `${text.replace("autumn", "winter")}waves: []\n`);
    await story.run("skerry release signage --version 1.3.0");
    await story.runs(SITES, "signage", "1.3.0 winter");
  },

  stories: {
    async "a revert of the run that is half way ends on what each site had committed before"(story) {
      await story.addClusters(SITES);
      await story.fleet.startHub();
      // No agent runs yet, so the hub has only what 0.3.0 stored.
      await eventually(() => story.run("skerry rollout revert pos --reason broken"));
      story.startAgents();
      await story.runs(SITES, "pos", "1.1.0 summer");
      await story.runIs("pos-3", "reverted");
      expect(await story.everRan("s-4", "pos")).toEqual(["1.1.0 summer"]);
    },
  },
};
