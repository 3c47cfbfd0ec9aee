import { expect, test } from "vitest";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import { rollbackPreview } from "../../../hub/rollout/requests/record-revert.ts";
import { played, type Scenario } from "./scenario.ts";
import { fleetAfter } from "./tables/events.ts";

/** Version 2 has completed at one site with its first record. */
const onVersion2 = () => played("join s-1 runs=v1; rollout v2; step; report s-1 committed v2; step");

/** The site has committed the version with its second record. */
function withSecondRecord(version: string, record: Partial<FleetMember> = {}): Scenario {
  const scenario = onVersion2();
  scenario.hub.changeSite("s-1", { record: 2, ...record });
  scenario.run(`rollout ${version} start\nstep\nreport s-1 committed ${version}\nstep`);
  return scenario;
}

test("a site whose last commit was not reported is named, and goes back to it once its update has ended", () => {
  const scenario = played(
    "join s-1 runs=v1; rollout v2; step; report s-1 committed v2 floor=v1 lost",
    "rollout v3; step; report s-1 verifying v3 floor=v1; step",
  );
  expect(scenario.run("show-rollback")).toContain("s-1: the hub has no report of what it had committed before");
  scenario.run("revert ada bad\nstep\nreport s-1 committed v3 floor=v1\nstep");
  expect(scenario.hub.itemOf("s-1")).toMatchObject({ version: "1.2.0", back: true });
});

test.each([
  [{}, 1],
  [{ recordFloors: { pos: 2 } }, 2],
])("with %j in its record, a site goes back with record %i", (forbidding, record) => {
  const scenario = withSecondRecord("v3", forbidding);
  scenario.run("revert ada bad\nstep");
  expect(scenario.hub.itemOf("s-1")).toMatchObject({ version: "1.2.0", record });
});

test("a run that brought only a newer record takes back only that", () => {
  const scenario = withSecondRecord("v2");
  scenario.run("revert ada wrong password\nstep");
  expect(scenario.hub.itemOf("s-1")).toMatchObject({ version: "1.2.0", record: 1 });
});

test("a rotation that forbids a rollback cannot be reverted, and the preview says so", () => {
  const scenario = withSecondRecord("v2", { recordFloors: { pos: 2 } });
  expect(scenario.run("show-rollback")).toBe(
    "0 go back\ncannot go back s-1: a rotation of secrets forbids a rollback to its older values\n",
  );
});

test.each([
  ["a pause of the fleet", { fleetPauses: [{ who: "bob", reason: "audit" }] }],
  ["a freeze", { fleetPauses: [{ who: "bob", reason: "sale", isFreeze: true as const }] }],
  ["the pause of a restored hub", { restored: "the hub was restored from a backup" }],
])("a person's revert passes %s", (_, overrides) => {
  const scenario = onVersion2();
  scenario.hub.overrides = overrides;
  scenario.run("step\nrevert ada bad\nstep");
  expect(scenario.hub.itemOf("s-1")).toMatchObject({ version: "1.1.0", back: true });
});

test("a new site gets no version whose stop was lifted by a run that has not completed", () => {
  const scenario = played(
    "join s-1 runs=v1; join s-2 runs=v1; rollout v2; step; report s-1 committed v2; report s-2 committed v2; step",
    "revert ada bad; step; report s-1 committed v1; report s-2 committed v1; step",
    "rollout v2 start; step; report s-1 committed v2; step",
    "rollout v3; step; report s-2 committed v1; revert ada worse; leave s-2; step",
    "join s-3; step",
  );
  expect(scenario.hub.itemOf("s-1")?.version).toBe("1.2.0");
  expect(scenario.hub.itemOf("s-3")).toBeUndefined();
});

test("the preview of a return has only the sites that a person may see", () => {
  const { hub } = fleetAfter(
    "a opens, b opens, c opens, north completes v1, north completes v2, c drops the bundle, north names v1",
  );
  expect(rollbackPreview(hub.run("north"), hub.facts(), [hub.member("a")])).toEqual({ sites: 1, left: [], jobs: [] });
});
