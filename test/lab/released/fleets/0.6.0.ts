import { expect } from "vitest";
import type { FleetView } from "../../../../shared/contract/api/fleet.ts";
import { eventually } from "../fleet-story.ts";
import type { ReleasedFleet } from "./released-fleet.ts";

const SITES = ["s-1", "s-2", "s-3", "s-4"];

export const FLEET_0_6_0: ReleasedFleet = {
  sites: SITES,
  runs: { "pos-2": "paused", "screens-2": "reverted" },
  updates: [],

  async expectStored(story) {
    const states = (await story.get<FleetView>("fleet")).sites.map(({ networkSettings }) => networkSettings?.state);
    expect(states).toEqual([undefined, "given-up", "in-use", "in-use"]);
  },

  async goOn(story) {
    await eventually(async () =>
      expect(await story.run("skerry network status")).toMatch(/^s-3, s-4 +in use: keep-alive 20s$/m),
    );
    // A second run of the Job would have another time.
    expect(
      await story.run("skerry site run s-1 pos printer-test --param PRINTER=back --id receipt --reason again"),
    ).toBe("printed a receipt\ns-1: printer-test succeeded with exit code 0 (started 2026-12-29T21:38:33Z)\n");
    await story.run("skerry rollout resume pos --reason online");
    await story.approve("pos");
    await story.runs(SITES, "pos", "1.1.0 spring");
    await story.runIs("pos-2", "completed");
    expect(await story.everRanAt(SITES, "menu")).toEqual(["1.1.0", "1.1.0", "1.1.0", "1.1.0"]);
    expect(await story.everRanAt(SITES, "signage")).toEqual(["1.1.0", "1.1.0", "1.1.0", "1.1.0"]);
    expect(await story.everRanAt(SITES, "kiosk")).toEqual(["1.0.0", "1.0.0", "", ""]);
  },
};
