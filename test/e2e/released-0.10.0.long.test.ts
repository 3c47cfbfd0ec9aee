import { afterEach } from "vitest";
import { Undo } from "../lab/demo/undo.ts";
import { testTroubledFleet } from "../lab/released/troubled-fleet-tests.ts";

/** The present programs go on with a fleet of release 0.10.0 (`test/golden/released/README.md`). */

const undo = new Undo();
afterEach(() => undo.all());

testTroubledFleet("0.10.0", undo, {
  async expectStoredRuns(story) {
    await story.runIs("pos-3", "rolling");
    for (const id of ["menu-2", "menu-south-2", "dns-2", "printer-2"]) await story.runIs(id, "paused");
    await story.runIs("signage-2", "completed");
  },
  openAlerts: ["offline s-4", "paused dns-2", "paused menu-south-2,menu-2", "paused printer-2", "stuck s-1,s-3"],
});
