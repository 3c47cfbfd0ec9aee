/** `skerry apply` decides from these facts whether a newer version replaces a rollout's run. */
import { describe, expect, it } from "vitest";
import { historyOf } from "../../../hub/rollout/facts/history.ts";
import { courseOf } from "../../../hub/rollout/facts/run-course.ts";
import type { CourseView } from "../../../shared/contract/api/promotion.ts";
import { fleetAfter } from "./tables/events.ts";

const STABLE = "each of abcd opens, north completes v1";
const SOAKING = `${STABLE}, north names v2 lab-of-an-hour, each of abc commits`;
const AWAY = `${STABLE}, each of abc leaves, north names v2 lab-of-an-hour`;

function courseAfter(events: string, refused: string | null = null): CourseView | null {
  const { hub } = fleetAfter(events);
  const runs = [...hub.archive.values(), ...hub.runs.values()]
    .filter(({ rollout }) => rollout === "north")
    .toSorted((a, b) => a.startedAt - b.startedAt);
  const heldBy = hub.decision?.states.find(({ run }) => run.id === runs.at(-1)?.id)?.heldBy ?? [];
  const file = { name: "north", version: hub.files.get("north")?.version ?? null, refused };
  const history = historyOf([...hub.archive.values(), ...hub.runs.values()]);
  return courseOf({ file, runs, heldBy, history, now: hub.now });
}

it("a rollout without a run has no course", () => {
  expect(courseAfter("a opens")).toBeNull();
});

it.each([
  ["completed", "all sites have the version", STABLE],
  ["completed", "only new site records are under way", `${STABLE}, a has a new secret, start north --records-only`],
  ["going", "a wave soaks", SOAKING],
  [
    "going",
    "it has waited a week for an approval",
    `${STABLE}, north names v2 approved, 7d pass, each of abcd accepts`,
  ],
  ["going", "its sites have been away for less than three days after its soaks", `${AWAY}, 72h pass`],
  ["stalled", "its sites have been away for longer", `${AWAY}, 74h pass`],
  ["suspect", "a site is rolling back", `${STABLE}, north names v2 canary, a begins to roll back`],
  ["suspect", "the mirror lacks the version", `${STABLE}, the mirror lacks v2, north names v2`],
  ["paused", "a person has paused it", `${SOAKING}, pause north`],
  ["paused", "a site has failed", `${STABLE}, north names v2 canary, a fails`],
  ["paused", "another bundle has one of its objects", `${STABLE}, north names v2 canary, a has a conflict`],
  ["paused", "a person has paused both the run and the fleet", `${SOAKING}, pause north, the fleet is paused`],
  ["fleet-paused", "a person has paused the fleet", `${SOAKING}, the fleet is paused`],
  ["stopped", "it was aborted", `${SOAKING}, abort north`],
  ["stopped", "it was reverted after it had completed", `${STABLE}, north completes v2, revert north`],
  [
    "stopped",
    "another rollout has stopped its version",
    `e opens in the south, south names v2, ${SOAKING}, abort south`,
  ],
  [
    "stopped",
    "the rollout that it waits for has reverted its version",
    `e opens in the south, ${STABLE}, south completes v2+5, north names v2 after-south, revert south`,
  ],
])("a run is %s if %s", (state, _why, events) => {
  expect(courseAfter(events)?.state).toBe(state);
});

it("a file that the hub refuses is no fault of the run", () => {
  expect(courseAfter(`${SOAKING}, north loses its file`, "not YAML")?.state).toBe("refused");
});

it("lists the versions that have completed and were not reverted", () => {
  const events = `${STABLE}, north completes v2, north completes v3, revert north, sites follow, north names v4 soaking`;
  expect(courseAfter(events)).toMatchObject({ version: "1.4.0", completed: ["1.1.0", "1.2.0"] });
});

describe("a rollout with soaks of an hour", () => {
  const next = (version: string): string => `north names ${version} lab-of-an-hour`;

  it.each([
    [true, "merges have kept it from completing for longer", `${SOAKING}, 40m pass, ${next("v3")}, 40m pass`],
    [false, "that has lasted less than an hour", `${SOAKING}, 20m pass, ${next("v3")}, 20m pass`],
    [false, "a single run takes long", `${AWAY}, 2h pass`],
    [false, "the replaced run was aborted", `${SOAKING}, 2h pass, abort north, ${next("v3")}`],
    [false, "the replaced run had failed", `${STABLE}, ${next("v2")}, each of abc fails, 2h pass, ${next("v3")}`],
    [
      false,
      "a version has completed since",
      `${AWAY}, 2h pass, each of abc returns, north completes v3, ${next("v4")}`,
    ],
    [false, "its file has no soaks any more", `${AWAY}, 2h pass, north names v3 canary`],
  ])("is outrun (%s) if %s", (isOutrun, _why, events) => {
    expect(courseAfter(events)?.isOutrun).toBe(isOutrun);
  });
});
