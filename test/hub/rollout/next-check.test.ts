/** The hub must look at a site in time, and must not look at the whole fleet without a reason. */
import { expect, it } from "vitest";
import type { SiteCounts } from "../../../hub/rollout/facts/site-counts.ts";
import { windowsAt } from "../../../hub/rollout/facts/windows.ts";
import { nextRunCheck } from "../../../hub/rollout/gates/run-next-check.ts";
import { type Step, step } from "../../../hub/rollout/step.ts";
import { fleetAfter } from "./tables/events.ts";
import type { TableHub } from "./tables/table-hub.ts";

const ON_V1 = "a opens, b opens, north completes v1";

function stepOf(hub: TableHub, previous?: Step): Step {
  const { runs, fleet, now } = hub;
  const state = hub.state();
  const input = { bundle: "pos", runs: [...runs.values()], hub: state, fleet, reconnecting: state.returning, now };
  return step(input, previous && { step: previous, changed: new Set(["a", "c"]) });
}

it.each([
  ["a completed run needs no check", "a accepts", Number.POSITIVE_INFINITY],
  ["a site that has not accepted is checked when it would count as offline", "1h pass, north names v2", 300],
  ["a site that has accepted is checked at its deadline", "north names v2 only-a, a accepts, 199s pass", 1600],
  [
    "a healthy site of an open wave is checked when its report gets stale",
    "north names v2 soaking, a commits",
    180.001,
  ],
  ["a site that prepares is checked at its deadline", "north names v2 only-a prepared, 99s pass, a accepts", 1699],
  ["a site that downloads has a deadline from its last report", "north names v2 only-a prepared, a downloads", 1800],
  [
    "a disconnected site without a slot is checked when it would count as offline",
    "a leaves, 1h pass, north names v2 only-a one-by-one",
    300,
  ],
  ["the same holds in a rollback", "north completes v2 only-a one-by-one, a leaves, revert north, 199s pass", 100],
  [
    "a site that timed out before it accepted is checked for its silence",
    "north names v2 tolerant, a commits, 29m pass, b says hello, 59s pass",
    240,
  ],
  ["a window is checked at the next whole minute", "north names v2 nightly", 55],
  ["a window that closes within a minute is checked each second", "north names v2 for-90s", 1],
  [
    "a run is checked when the rollout in after has soaked",
    "c opens in the south, south completes v2, north names v2 an-hour-after-south",
    3599,
  ],
  [
    "a paused run is not checked for a soak that has ended",
    "c opens in the south, south completes v2, the fleet is paused, north names v2 after-south",
    Number.POSITIVE_INFINITY,
  ],
])("%s", (_, events, seconds) => {
  const { hub } = fleetAfter(`${ON_V1}, ${events}`);
  const [run, { counts, facts }] = [hub.run("north"), stepOf(hub)];
  expect(
    (nextRunCheck({ run, heldBy: [] }, counts.get(run.id) as SiteCounts, facts.history, hub.now) - hub.now) / 1000,
  ).toBe(seconds);
});

const WITH_BASE =
  "each of abcdef runs base, each of abcdef sees base healthy, north completes v1, 2h pass, the hub has history";
const SOAKING = `${WITH_BASE}, north names v2 three-soaking, sites follow`;
const DAY = 86_400;

it.each([
  [
    "soaking",
    "at the end of its soak",
    "each of abcd has been healthy for 0s, north names v2 four-soaking, sites follow",
    2 * DAY,
  ],
  [
    "soaking",
    "only by a report after that",
    "north names v2 four-soaking, sites follow, 3d pass, each of abcd accepts",
    null,
  ],
  ["suspect", "when it would pause", "each of abc falls ill", 1800],
  ["suspect", "at no time of its own if the evidence is weak", "each of ab sees base unhealthy", null],
])("a run that is held by `%s` is checked %s", (kind, _, events, seconds) => {
  const { hub } = fleetAfter(`${kind === "soaking" ? WITH_BASE : SOAKING}, ${events}`);
  const { heldBy = [] } = hub.decision?.states.find(({ run }) => run.id === hub.run("north").id) ?? {};
  const times = heldBy.filter((reason) => reason.kind === kind).map(({ checkAt }) => checkAt);
  expect(times).toEqual([seconds === null ? undefined : hub.now + 1000 * seconds]);
});

it.each([
  "north names v2 soaking",
  "north names v2 nightly",
  "north names v2 one-by-one canary",
  "north names v2 one-by-one three-waves, promote north --wave lab",
  "north names v2 one-by-one, pause north",
  "north names v2 one-by-one, 5m pass, 5m pass",
  "north names v2 one-by-one prepared emergency",
  "north names v2 one-a-minute soaking, a commits, 1m pass",
  "the hub restarts, north names v2 one-by-one",
])("after `%s`, a step evaluates only the changed sites of the bundle, and keeps the history", (events) => {
  const { hub } = fleetAfter(`${ON_V1}, c opens in the west, ${events}`);
  const first = stepOf(hub);
  const second = stepOf(hub, first);
  expect([...second.desired.keys()]).toEqual(["a"]);
  expect(second.facts.history).toBe(first.facts.history);
});

it("a window of 90 seconds closes in the middle of a minute", () => {
  const windows = [{ cron: "0 0 * * *", for: "90s", zone: "UTC" }];
  const before = windowsAt(windows, 80_000, null);
  expect(before.closesAt({})).toBe(90_000);
  expect(windowsAt(windows, 100_000, before).closesAt({})).toBeNull();
});

it("a site without a time zone has no window in the zone of the site", () => {
  expect(windowsAt([{ cron: "* * * * *", for: "1h", zone: "site" }], 0, null).closesAt({})).toBeNull();
});

it("the windows of a time zone are computed once in a minute", () => {
  const windows = [{ cron: "0 0 * * *", for: "2h", zone: "UTC" }];
  const before = windowsAt(windows, 0, null);
  before.closesAt({});
  expect(windowsAt(windows, 59_000, before).byZone).toEqual(before.byZone);
});

it("an invalid cron expression is an error", () => {
  expect(() => windowsAt([{ cron: "often", for: "1h", zone: "UTC" }], 0, null)).toThrow(/often/);
});
