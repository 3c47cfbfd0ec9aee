import { expect, it, vi } from "vitest";
import { ProgressMap } from "../../../hub/rollout/model/progress-map.ts";
import { played, type Scenario } from "./scenario.ts";

const FLEET_PAUSE = { who: "bob", reason: "audit" };
const FREEZE = { who: "carol", reason: "sale", isFreeze: true } as const;
const TWO_WAVES =
  "join s-1 runs=v1 ring=lab; join s-2 runs=v1; rollout v2\n  waves: [{ name: lab, sites: { ring: lab } }]";

const kinds = ({ hub }: Scenario) => hub.facts().current[0]?.blockers.map(({ kind }) => kind);

it("several pauses hold a run at once, and each has its own end", () => {
  const scenario = played(TWO_WAVES, "step; report s-1 committed v2; pause ada look first");
  scenario.hub.overrides = { fleetPauses: [FLEET_PAUSE, FREEZE] };
  expect(scenario.run("step")).toMatch(/Paused by ada: look first.*by bob: audit.*by carol: sale/);
  expect(kinds(scenario)).toEqual(["person", "fleet", "freeze"]);

  scenario.hub.overrides = { fleetPauses: [FREEZE] };
  scenario.run("step\nresume ada looked\nstep");
  expect(kinds(scenario)).toEqual(["freeze"]);
  expect(scenario.hub.itemOf("s-2")).toBeUndefined();

  scenario.hub.overrides = {};
  scenario.run("step");
  expect(scenario.hub.itemOf("s-2")?.version).toBe("1.2.0");
});

it("a failure during a pause of the fleet holds the run after that pause", () => {
  const scenario = played(TWO_WAVES, "step; report s-1 applying v2");
  scenario.hub.overrides = { fleetPauses: [FLEET_PAUSE] };
  scenario.run("step\nreport s-1 reverted v1 failed=unhealthy\nstep");
  scenario.hub.overrides = {};
  scenario.run("step");
  expect(kinds(scenario)).toEqual(["gate"]);
  expect(scenario.hub.itemOf("s-2")).toBeUndefined();
});

it("a run that may pass one pause of the fleet is held by the next one", () => {
  const scenario = played(TWO_WAVES, "step");
  scenario.hub.overrides = { fleetPauses: [FLEET_PAUSE] };
  scenario.run("step\nresume ada this one may go on\nstep");
  expect(kinds(scenario)).toEqual([]);
  for (const fleetPauses of [[], [FLEET_PAUSE]]) {
    scenario.hub.overrides = { fleetPauses };
    scenario.run("step");
  }
  expect(kinds(scenario)).toEqual(["fleet"]);
});

it("the sites of two runs are compared once, and not on every pass", () => {
  const scenario = played(TWO_WAVES, "step; rollout v3 name=kiosk; step");
  const lookUps = vi.spyOn(ProgressMap.prototype, "has");
  expect(scenario.hub.facts().runs.get("kiosk-1")?.blockers).toMatchObject([{ kind: "queued" }]);
  expect(lookUps).not.toHaveBeenCalled();
  lookUps.mockRestore();
});
