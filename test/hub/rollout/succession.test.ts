import { expect, it } from "vitest";
import { successionOf } from "../../../hub/rollout/requests/succession.ts";
import { specOf } from "./samples.ts";
import { fleetAfter } from "./tables/events.ts";

const REPLACED = "in one commit north loses its file and east names v2 northern";

/** Describes whose place a file for the north would take, if it were committed after the events. */
function successionAfter(events: string, file: string): string {
  const { hub } = fleetAfter(`a opens, b opens, north completes v1, ${events}`);
  const [rollout = "", version = ""] = file.split(" ");
  const successor = { rollout, spec: specOf({ sites: { region: "north" } }), target: hub.version(version) };
  const { predecessors, isNew, continued } = successionOf(successor, hub.facts(), [...hub.fleet.values()]);
  const names = predecessors.map((run) => `${continued.includes(run) ? "continues" : "replaces"} ${run.id}`);
  return [isNew ? "is new" : "exists", ...names].join(", ");
}

it.each([
  ["a file with the same version is a new name", "north loses its file", "east v1", "is new, continues north-1"],
  ["a file with another version is an edit", "north loses its file", "east v2", "is new, replaces north-1"],
  ["a file does not take its own place", "north loses its file", "north v1", "exists"],
  ["a removal is not inherited", "v4 removes the bundle, north names v4, north loses its file", "east v5", "is new"],
  ["a removal inherits nothing", "v4 removes the bundle, north loses its file", "east v4", "is new"],
  [
    "a file inherits from the same rollout only once",
    "in one commit north loses its file and lab names v1 only-a",
    "lab v2",
    "exists",
  ],
  [
    "a file that comes back after a rename starts from the other name",
    `${REPLACED}, east loses its file`,
    "north v2",
    "is new, continues east-1",
  ],
  ["a rollout that has ended leaves no place", `${REPLACED}, sites follow`, "coast v3", "is new"],
  [
    "a late part of a split file inherits from a rollout that has ended, but is no new name for it",
    `${REPLACED}, sites follow`,
    "coast v1",
    "is new, replaces north-1",
  ],
  [
    "an existing file is no such part",
    `c opens in the south, south completes v1, ${REPLACED}, sites follow`,
    "south v1",
    "exists",
  ],
  [
    "after two renames, only the last name is replaced",
    "north is renamed east, east loses its file",
    "coast v1",
    "is new, continues east-1",
  ],
  [
    "an existing file is no new name, even with the same version",
    "c opens in the south, south completes v1, north loses its file",
    "south v1",
    "exists, replaces north-1",
  ],
  [
    "an existing file inherits from one whose higher version was reverted",
    "c opens in the south, south completes v1, north completes v3, revert north, north loses its file",
    "south v2",
    "exists, replaces north-2",
  ],
  [
    "but not from one whose higher version is still under way",
    "c opens in the south, south completes v1, north names v3, north loses its file",
    "south v2",
    "exists",
  ],
])("%s", (_, events, file, expected) => {
  expect(successionAfter(events, file)).toBe(expected);
});

const renamedAfter = (events: string) =>
  fleetAfter(`a opens, b opens, north completes v1, ${events}, north is renamed east`).hub.run("east");

it("a new name for a run that was not stopped has no pause and no stop", () => {
  const run = renamedAfter("north names v2");
  expect([...run.pauses, run.renamed?.stoppedAs, run.revert, run.abort].filter(Boolean)).toEqual([]);
});

it("the rollback of a wave does not reach the wave of that number under a new name", () => {
  const { revert, plan } = renamedAfter("north names v2 canary revertWave, a fails");
  expect(plan.waves[revert?.covers as number]).toBeUndefined();
  expect(revert).toBeDefined();
});
