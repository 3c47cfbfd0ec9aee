/** A version that fails in one rollout pauses in the others. The rule tables have whole stories. */
import { expect, it } from "vitest";
import { withChangedRun } from "../../../hub/rollout/gates/shared-failures.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import { fleetAfter } from "./tables/events.ts";

const FLEET = "a opens, b opens in the south, c opens in the south, north completes v1, south completes v1";
const BOTH = `${FLEET}, north names v2, south names v2`;
const RUNNING = fleetAfter(BOTH).hub.run("north");
const FAILED = fleetAfter(`${BOTH}, a fails`).hub.run("north");

function southAfter(events: string): Run {
  return fleetAfter(`${BOTH}${events}`).hub.run("south");
}

/** Returns the rollouts for which the other run waits after north's run has changed. */
function failedIn(other: Run, before: Run = RUNNING): readonly string[] | undefined {
  return withChangedRun([before, other], FAILED)[1]?.failedIn;
}

it("a run of the same version waits for the rollout that has failed", () => {
  expect(failedIn(southAfter(""))).toEqual(["north"]);
});

it.each([
  ["was aborted", ", abort south"],
  ["is reverting", ", b commits, revert south"],
])("a run that %s does not wait", (_title, events) => {
  expect(failedIn(southAfter(events))).toBeUndefined();
});

it("a run that another one has replaced does not wait", () => {
  expect(failedIn({ ...southAfter(""), superseded: { by: "south-3", at: 0 } })).toBeUndefined();
});

it("a rollback to that version does not wait", () => {
  const purpose = { kind: "return", provenFrom: 0, jobs: [], confirmedIn: null } as const;
  expect(failedIn({ ...southAfter(""), purpose })).toBeUndefined();
});

it("a failure is passed on only once", () => {
  expect(failedIn(southAfter(""), FAILED)).toBeUndefined();
  expect(failedIn({ ...southAfter(""), failedIn: ["north"] })).toEqual(["north"]);
});

it("a run stops waiting for others only when it fails itself, so that two never wait for each other", () => {
  const waiting: Run = { ...RUNNING, failedIn: ["south"] };
  const failed: Run = { ...FAILED, failedIn: ["south"] };
  expect(withChangedRun([waiting], waiting)[0]?.failedIn).toEqual(["south"]);
  expect(withChangedRun([waiting], failed)[0]?.failedIn).toEqual([]);
  expect(withChangedRun([RUNNING], FAILED)[0]).toBe(FAILED);
});
