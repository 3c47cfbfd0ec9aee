import { expect, it } from "vitest";
import { played, type Scenario } from "./scenario.ts";

const SITES = ["s-1", "s-2", "s-3"];
const WAVES = "  waves: [{ name: lab, sites: { ring: lab }, soak: 1m }, { name: early, sites: { ring: early } }]";

/** The first wave has passed, and the site of the second has its assignment. */
function inSecondWave(): Scenario {
  const fleet = "join s-1 runs=v1 ring=lab; join s-2 runs=v1 ring=early; join s-3 runs=v1";
  return played(fleet, "rollout v2", WAVES, "step; report s-1 committed v2 healthy=60; step");
}

function newRecords({ hub }: Scenario, hasNewValues: boolean): void {
  const stored = hasNewValues ? { valuesSince: { pos: 2 } } : {};
  for (const site of SITES) hub.changeSite(site, { record: 2 }, stored);
}

/** With which record each site may start or keep version 2. */
function records({ hub }: Scenario): (number | null)[] {
  const items = SITES.map((site) => hub.itemOf(site));
  return items.map((item) => (item?.version === "1.2.0" && item.ended === undefined ? item.record : null));
}

it("the first wave gets new values, and soaks with them, before any further site does", () => {
  const scenario = inSecondWave();
  expect(records(scenario)).toEqual([1, 1, null]);
  newRecords(scenario, true);
  scenario.run("step");
  expect(records(scenario)).toEqual([2, null, null]);
  scenario.run("report s-1 committed v2 healthy=1\nstep +1s");
  expect(records(scenario)).toEqual([2, null, null]);
  scenario.run("report s-1 committed v2 healthy=60\nstep +59s");
  expect(records(scenario)).toEqual([2, 2, null]);
});

it("a newer record with the same values does not send the run back", () => {
  const scenario = inSecondWave();
  newRecords(scenario, false);
  scenario.run("step");
  expect(records(scenario)).toEqual([1, 2, null]);
});

it("new values move no site after the run has completed", () => {
  const scenario = inSecondWave();
  scenario.run("report s-2 committed v2\nstep\nreport s-3 committed v2\nstep");
  newRecords(scenario, true);
  expect(scenario.run("step")).toContain("completed");
  expect(records(scenario)).toEqual([1, 1, 1]);
});
