import { afterEach, beforeEach, expect, test } from "vitest";
import { exportFleet } from "../../../hub/views/fleet/fleet-export.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { HubLab, hubWithSites, rollout } from "./hub-lab.ts";

const NORTH = { scope: [{ sites: { region: "north" } }] };

let lab: HubLab;
beforeEach(async () => {
  lab = await hubWithSites(
    [
      { ring: "lab", region: "north" },
      { ring: "lab", region: "south" },
      { ring: "shop", region: "north" },
    ],
    NORTH,
  );
});
afterEach(() => lab.end());

const versions = () => [...lab.sites.values()].map((site) => site.version("pos"));
const shown = () => fleetView(lab.hub.read());

function relabel(id: string, labels: Record<string, string>): void {
  lab.addSite(id, labels, [], 2).holds = { root: 1, record: 2 };
}

test("a plan leaves out sites outside the scope and says so; one that comes into it joins late", async () => {
  lab.deploy(rollout("1.0.0"));
  await lab.pass(20);
  expect(versions()).toEqual(["1.0.0", undefined, "1.0.0"]);
  const left = [{ site: "s-2", why: "it is outside the signed scope of 1.0.0" }];
  expect(shown().runs).toMatchObject([{ phase: "completed", left }]);
  relabel("s-2", { ring: "lab", region: "north" });
  await lab.pass(8);
  expect([versions(), shown().runs[0]?.left]).toEqual([["1.0.0", "1.0.0", "1.0.0"], []]);
});

test("a site that leaves the scope before its wave gets nothing, and is no failure", async () => {
  lab.addSite("s-4", { ring: "shop", region: "north" });
  lab.deploy(rollout("1.0.0"));
  await lab.pass(6);
  relabel("s-3", { ring: "shop", region: "south" });
  await lab.pass(20);
  expect([versions(), shown().runs[0]?.phase]).toEqual([["1.0.0", undefined, undefined, "1.0.0"], "completed"]);
});

test.each([
  ["sites: {}", "sites: { region: south }", "includes none of the selected sites"],
  ["ring: lab", "region: south", "all sites of wave lab are outside the signed scope of 1.0.0"],
])("a file with `%s` changed to `%s` is refused with the reason", async (before, after, words) => {
  lab.deploy(rollout("1.0.0").replace(before, after));
  await lab.pass(6);
  expect(shown().rollouts[0]?.refused).toContain(words);
});

test("the export has the scopes only for a client that asks, because older ones refuse them", () => {
  expect(exportFleet(lab.hub.read()).versions[0]).toMatchObject(NORTH);
});
