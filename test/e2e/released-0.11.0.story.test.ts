import { afterEach } from "vitest";
import { Undo } from "../lab/demo/undo.ts";
import { testTroubledFleet } from "../lab/released/troubled-fleet-tests.ts";

/** The present programs go on with a fleet of release 0.11.0 (`test/golden/released/README.md`). */

const undo = new Undo();
afterEach(() => undo.all());

testTroubledFleet("0.11.0", undo, {
  async expectStoredRuns(story) {
    for (const id of ["pos-3", "dns-2"]) await story.runIs(id, "rolling");
    for (const id of ["menu-2", "menu-south-2", "scale-2"]) await story.runIs(id, "paused");
    await story.isHeldBy("scale-2", "losses");
    await story.runIs("signage-2", "completed");
  },
  expectBeforeReports: (story) => story.runIs("printer-2", "rolling"),
  expectAfterReports: (story) => story.isHeldBy("dns-2", "suspect"),
  openAlerts: [
    "offline s-4",
    "paused menu-south-2,menu-2",
    "paused printer-2",
    "paused scale-2",
    "stuck s-1,s-3",
    "suspect dns-2",
  ],
});
