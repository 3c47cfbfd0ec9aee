import { expect } from "vitest";
import type { EventList, FleetView } from "../../../../shared/contract/api/fleet.ts";
import { eventually } from "../fleet-story.ts";
import type { ReleasedFleet } from "./released-fleet.ts";

const COPIED_AT = Date.parse("2026-12-18T03:02:20Z");

export const FLEET_0_1_0: ReleasedFleet = {
  // The other sites would update, with a signed deadline of 6 s that a busy machine can miss.
  sites: ["s-1", "s-3"],
  runs: { "pos-3": "rolling" },
  updates: "no workloads",
  unsent: ["s-4 pos 1.0.0", "s-5 pos 1.0.0", "s-6 pos 1.0.0"],

  async expectStored(story) {
    const { runs, sites, rollouts } = await story.get<FleetView>("fleet");
    expect(sites.map(({ id }) => id)).toEqual(["s-1", "s-2", "s-3", "s-4", "s-5", "s-6"]);
    expect(rollouts).toMatchObject([{ name: "pos", version: "1.0.0", refused: null, deleted: false }]);
    expect(runs).toMatchObject([{ id: "pos-3", version: "1.0.0", wave: "rest", back: true }]);
    const { events } = await story.get<EventList>("events?limit=1000");
    const stored = events.filter(({ storedAt }) => Date.parse(storedAt) <= COPIED_AT);
    expect(stored).toHaveLength(77);
    expect(stored.at(0)).toMatchObject({ site: "s-2", number: 12, kind: "committed", version: "1.0.0" });
    expect(await story.get("me")).toMatchObject({ name: "ada", roles: ["operator", "approver"] });
  },

  async goOn(story) {
    const statusOf = async (site: string): Promise<unknown> =>
      JSON.parse(await story.run(`skerry-agent status -o json --config ../${site}.yaml`));
    const pos = { bundle: "pos", marks: { pair: [1, 2], floor: [1, 1] }, objects: { healthy: 4 } };
    await eventually(async () => {
      expect(await statusOf("s-1")).toMatchObject({ bundles: [{ ...pos, committed: "1.0.0", previous: "1.1.0" }] });
      expect(await statusOf("s-3")).toMatchObject({ bundles: [{ ...pos, committed: "1.1.0" }] });
      expect(await story.site("s-3")).toMatchObject({ connection: "online", held: "stock-taking (command)" });
    });
  },
};
