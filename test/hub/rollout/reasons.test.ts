import { expect, it } from "vitest";
import type { Reason, ReasonKind } from "../../../hub/rollout/model/reason.ts";
import { findingOf, judgeRun } from "../../../hub/rollout/status/reasons.ts";
import { describeStatus } from "../../../hub/rollout/status/run-status.ts";
import type { RunState } from "../../../hub/rollout/step.ts";
import { ALL_COUNTED, sampleOf } from "./samples.ts";
import { fleetAfter } from "./tables/events.ts";

const SOAKING_ALONE =
  "each of abcd opens, north completes v1, b is held, c is held, north names v2 three-soaking-approved, a commits";

function stateAfter(events: string): RunState {
  const { hub } = fleetAfter(events);
  return hub.decision?.states.find(({ run }) => run.id === hub.run("north").id) as RunState;
}

it("a soaking wave also names its missing quorum and approval, and calls nobody yet", () => {
  const state = stateAfter(SOAKING_ALONE);
  expect(state.heldBy.map(({ kind }) => kind)).toEqual(["soaking", "quorum", "approval"]);
  expect(describeStatus(state)).toMatch(
    /^Wave "lab" has soaked .* Also, in wave "lab", too few sites are available\. Also, wave "lab" has 0 of 1 approvals\.$/,
  );
  expect(state.run.phase).toMatchObject({ kind: "rolling", step: "soaking" });
  expect(judgeRun(state)).toEqual({ hasFailed: false, needsPerson: false });
});

it("a paused run lists its pauses first, and then what its gate waits for", () => {
  const { heldBy, run } = stateAfter(`${SOAKING_ALONE}, the fleet is frozen, pause north`);
  expect(heldBy.map(({ kind }) => kind)).toEqual(["person", "freeze", "updating", "approval"]);
  expect(heldBy.slice(0, 2)).toMatchObject([{ who: "ada" }, { who: "bob" }]);
  expect(run.phase).toMatchObject({ kind: "paused", because: { who: "ada" } });
});

const SITES = { wave: "lab", sites: sampleOf("failed", "a", "b") };
const reasonWith = (kind: ReasonKind, figures: object = {}) => ({ kind, ...SITES, ...figures }) as Reason;
const quorum = (deferred: string[]) =>
  reasonWith("quorum", {
    counted: 1,
    needed: 2,
    absent: { ...ALL_COUNTED, deferred: sampleOf("deferred", ...deferred) },
  });
const suspect = (trouble: string) => reasonWith("suspect", { trouble });

it.each<[string, Reason[], finding: string | null, hasFailed: boolean, needsPerson: boolean]>([
  ["harm to another bundle", [suspect("harm")], "run-harms", false, false],
  ["suspect silence", [suspect("silence")], "run-silent", false, false],
  ["suspect restarts", [suspect("restarts")], "run-suspect", false, false],
  ["a missing quorum", [quorum([])], "run-quorum", false, false],
  ["a quorum that the next window will bring", [quorum(["c"])], null, false, false],
  ["a missing approval", [reasonWith("approval")], "approval", false, true],
  ["a conflict", [reasonWith("conflict")], "run-conflict", true, true],
  ["a freeze, and then failures", [reasonWith("freeze"), reasonWith("failures")], "run-failed", true, true],
  ["a person's pause, and then failures", [reasonWith("person"), reasonWith("failures")], "run-failed", true, true],
])("the finding and the verdict for %s", (_, heldBy, finding, hasFailed, needsPerson) => {
  expect(findingOf(heldBy)).toBe(finding);
  const { run } = stateAfter(SOAKING_ALONE);
  expect(judgeRun({ run, heldBy })).toEqual({ hasFailed, needsPerson });
});
