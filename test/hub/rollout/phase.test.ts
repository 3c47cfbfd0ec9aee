import { expect, it } from "vitest";
import { pendingProgress } from "../../../hub/rollout/model/site-progress.ts";
import { withEndOfRollout, withoutEndOfRollout } from "../../../hub/rollout/requests/deleted-files.ts";
import { noticesOf } from "../../../hub/rollout/status/notices.ts";
import { phaseSince } from "../../../hub/rollout/status/phase.ts";
import { memberOf, runOf } from "./samples.ts";
import { fleetAfter } from "./tables/events.ts";

const SOAKING = "a opens, b opens, north names v1 soaking, a commits";

it.each([
  ["a wave soaks since its sites became healthy", "a accepts", { step: "soaking" }, 1],
  ["a restart of the hub does not change the step of a wave", "the hub restarts", { step: "soaking" }, 1],
  [
    "a wave that opens during a restart is opening",
    "the hub restarts, promote north --wave lab",
    { step: "opening" },
    0,
  ],
  ["an aborted run shows when it was aborted", "abort north, a accepts", { kind: "aborted" }, 1],
  ["a planned run shows when it was started", "north names v2 after-south, a accepts", { kind: "planned" }, 1],
])("%s", (_, events, phase, seconds) => {
  const { hub } = fleetAfter(`${SOAKING}, ${events}`);
  expect(hub.run("north").phase).toMatchObject(phase);
  expect(hub.now - phaseSince(hub.run("north"))).toBe(seconds * 1000);
});

it.each([
  ["an abort counts as a failure of the run", "abort north", 0],
  ["a run keeps the time of its first failure", "promote north --wave lab, b fails, abort north", 1],
])("%s", (_, events, seconds) => {
  const { hub } = fleetAfter(`${SOAKING}, ${events}`);
  expect(hub.run("north").milestones).toEqual({ failed: hub.now - seconds * 1000 });
});

it.each([
  ["pause north as bob", "bob"],
  ["abort north as bob", "bob"],
  ["north loses its file", undefined],
])("the event after `%s` has the person %s", (event, who) => {
  const fleet = fleetAfter(SOAKING);
  const before = fleet.hub.run("north");
  fleet.play(event);
  expect(noticesOf(before, fleet.hub.run("north")).map((notice) => notice.who)).toEqual([who]);
});

it("a site keeps the time at which it got its outcome when only its code changes", () => {
  const { hub } = fleetAfter("a opens, north names v1, a downloads");
  expect(hub.run("north").sites.get("a")).toMatchObject({ outcome: "notified", code: "image", since: hub.now - 1000 });
});

it.each([
  ["north names v1 soaking", "lab"],
  ["north names v1 prepared", null],
])("after `%s`, a hub that waits for its sites names the wave %s", (event, wave) => {
  const { hub } = fleetAfter(`a opens, ${event}, the hub restarts`);
  expect(hub.decision?.states[0]?.heldBy).toMatchObject([{ kind: "reconnecting", wave }]);
});

it("the summary of a paused run leaves out its empty lists", () => {
  const { hub } = fleetAfter("a opens, c opens in the south, north names v1, south names v1, revert south");
  const [state] = hub.decision?.states ?? [];
  expect([state?.run.phase.kind, state?.siteSummary]).toStrictEqual(["paused", {}]);
});

it("a site that joins a run and has failed already gets a notice", () => {
  const before = runOf([memberOf("a")]);
  const sites = before.sites.with([["z", { ...pendingProgress(0, 0), outcome: "failed" }]]);
  expect(noticesOf(before, { ...before, sites }).map(({ site }) => site)).toEqual(["z"]);
});

it("a file that comes back revives only a rollout that has ended", () => {
  const run = runOf([memberOf("a")]);
  expect(withoutEndOfRollout(withEndOfRollout(run, 5))).not.toHaveProperty("superseded");
  expect(withoutEndOfRollout(run)).toBeNull();
});
