/** A new run keeps what speaks against its version, and nothing else. */
import { expect, it } from "vitest";
import type { Run } from "../../../hub/rollout/model/run.ts";
import { fleetAfter } from "./tables/events.ts";

const STABLE = "a opens, b opens, north completes v1";
const SOAKING = `${STABLE}, north names v2 soaking, a commits`;

function runAfter(events: string): Run {
  return fleetAfter(events).hub.run("north");
}

it("a release after a completed run begins without doubts", () => {
  const run = runAfter(`${STABLE}, north names v2 soaking`);
  for (const field of ["harmCountsFrom", "failedIn", "stopsPods", "knownLosses"]) expect(run).not.toHaveProperty(field);
});

it("harm counts from the start of the run that a merge has replaced", () => {
  const replaced = runAfter(SOAKING);
  expect(runAfter(`${SOAKING}, north names v3 soaking`).harmCountsFrom).toBe(replaced.startedAt);
});

it("a revert in Git takes no doubts from the run that it ends", () => {
  expect(runAfter(`${SOAKING}, north names v1`)).not.toHaveProperty("harmCountsFrom");
});

it("only a site that has got the unfinished version counts as exposed", () => {
  const { sites } = runAfter(`${SOAKING}, north names v3 soaking`);
  expect([sites.get("a")?.exposedAt, sites.get("b")?.exposedAt]).toEqual([expect.any(Number), undefined]);
});

it.each([
  ["an edit of the file keeps", "north names v2 soaking nightly", true],
  ["a new start after an abort forgets", "abort north, start north", false],
])("%s when a site got the version", (_title, events, isKept) => {
  const before = runAfter(SOAKING).sites.get("a")?.updatedAt as number;
  const after = runAfter(`${SOAKING}, 1h pass, ${events}`).sites.get("a")?.updatedAt;
  expect(after === before).toBe(isKept);
});

it.each([
  ["v1 has Pods, v2 has no Pods", true],
  ["v1 has Pods, v2 has Pods", undefined],
  ["v1 has no Pods, v2 has no Pods", undefined],
])("if %s, the run stops the application: %s", (versions, stopsPods) => {
  expect(runAfter(`${versions}, ${STABLE}, north names v2 canary`).stopsPods).toBe(stopsPods);
});

it("the first run of a rollout compares its Pods with the versions of the other rollouts", () => {
  const events =
    "v1 has Pods, v2 has no Pods, a opens, b opens in the south, south completes v1, north names v2 canary";
  expect(runAfter(events).stopsPods).toBe(true);
});
