import { expect, it } from "vitest";
import { changeSinceSeen, type StateOfRun, stateIdOf } from "../../../hub/rollout/requests/seen-state.ts";
import { fleetAfter } from "./tables/events.ts";

function stateAfter(events: string): StateOfRun {
  const { hub } = fleetAfter(events);
  return { run: hub.run("north"), blockers: [], file: undefined, members: hub.fleet };
}

const ONE_TAKEOVER = "a opens, b opens, north names v1 guarded, a would change 1 value";

it.each([
  ["a further site waits", "b would change 1 value", true],
  ["the site would change something else", "a would change 2 values", true],
  ["another site needs no approval", "b would change 0 values", false],
])("if %s (%s), an approval of takeovers is outdated: %s", (_, event, isOutdated) => {
  const seen = stateIdOf(stateAfter(ONE_TAKEOVER));
  const now = stateAfter(`${ONE_TAKEOVER}, ${event}`);
  expect(changeSinceSeen({ verb: "approve", seen }, now) !== null).toBe(isOutdated);
  expect(changeSinceSeen({ verb: "approve", wave: "rest", seen }, now)).toBeNull();
  expect(changeSinceSeen({ verb: "approve" }, now)).toBeNull();
});

it("a start is outdated if the rollout file has changed", () => {
  const state = stateAfter("a opens, north completes v1");
  const file = { name: "north", commit: "c", sha256: "1", version: "1.1.0", refused: null };
  const seen = stateIdOf({ ...state, file });
  expect(changeSinceSeen({ verb: "start", seen }, { ...state, file })).toBeNull();
  expect(changeSinceSeen({ verb: "start", seen }, { ...state, file: { ...file, sha256: "2" } })).toContain(
    "file has changed",
  );
});
