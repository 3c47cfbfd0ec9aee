/** The planner chooses the sites of the first waves from these facts. */
import { expect, it } from "vitest";
import { siteToPlan } from "../../../hub/rollout/requests/planned-sites.ts";
import type { PlanSite } from "../../../shared/waves/plan.ts";
import { fleetAfter } from "./tables/events.ts";

const STABLE = "a opens, b opens, north completes v1";

type Trait = "isSlow" | "isLongSilent" | "isAbsent" | "isVisited" | "lacksRecord";
const TRAITS: readonly Trait[] = ["isSlow", "isLongSilent", "isAbsent", "isVisited", "lacksRecord"];

function plannedAfter(events: string, site = "a"): PlanSite {
  const { hub } = fleetAfter(`${STABLE}, ${events}`);
  return siteToPlan(hub.member(site), [hub.run("north")], hub.facts());
}

function traitsOf(site: PlanSite): Trait[] {
  return TRAITS.filter((trait) => site[trait]);
}

it.each<[string, string, Trait[]]>([
  ["is online", "a says hello", []],
  ["is online, and has had nothing to report for days", "3d pass", []],
  ["has been offline for hours", "a leaves, 23h pass", ["isAbsent"]],
  ["went offline just now, days after its last report", "3d pass, a leaves", ["isAbsent"]],
  ["has been offline for a day", "a leaves, 25h pass", ["isSlow", "isLongSilent", "isAbsent"]],
  [
    "is unknown to a new hub, and was last heard days ago",
    "3d pass, a leaves, a is unknown to a new hub",
    ["isSlow", "isLongSilent", "isAbsent"],
  ],
  ["is closed for a day now and then", "a often had silence for 36h", []],
  ["is online, but was away for days before, as a ship is", "a once had silence for 2d", ["isSlow"]],
  ["is held", "a is held", ["isSlow"]],
  ["needs its owner's approval", "a has an owner", ["isSlow"]],
  ["is updated by USB drive", "a is visited", ["isAbsent", "isVisited"]],
  ["does not run its newest record yet", "a has a new secret", ["lacksRecord"]],
])("a site that %s", (_title, events, traits) => {
  expect(traitsOf(plannedAfter(events))).toEqual(traits);
});

it("a site that has never reported is slow, but has not fallen silent", () => {
  expect(traitsOf(plannedAfter("c has a record, 3d pass", "c"))).toEqual(["isSlow", "isAbsent"]);
});

it("a site keeps its wave only while the version that it got has not completed", () => {
  const unfinished = "north names v2 soaking, a commits";
  expect(plannedAfter(unfinished).unfinishedWave).toBe(0);
  expect(plannedAfter(unfinished, "b").unfinishedWave).toBeUndefined();
  expect(plannedAfter("north completes v2 canary").unfinishedWave).toBeUndefined();
});
