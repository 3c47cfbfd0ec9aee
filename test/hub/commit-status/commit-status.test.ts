import { expect, test } from "vitest";
import { currentStatuses } from "../../../hub/commit-status/commit-status.ts";
import type { Phase } from "../../../hub/rollout/run.ts";
import { ProgressMap } from "../../../hub/rollout/sites/progress-map.ts";
import { run, seen } from "../../contract/store/samples.ts";

const COMMIT = "c".repeat(40);
const person = { kind: "person", who: "ada", reason: "stock-taking" } as const;

function statuses(phase: Phase, more: Parameters<typeof seen>[1] = {}) {
  const waves = ["lab", "rest"].map((name) => ({ name, sites: [], soakSeconds: 0, success: "100%" }));
  const plan = { seed: "s", waves, left: [], doubly: [] };
  const { run: stored } = run("pos-2", { phase, plan });
  const rollouts = [seen("pos", { commit: COMMIT, ...more })];
  const runs = [{ ...stored, id: "pos-1", phase: { kind: "completed", at: 1 } as const }, stored];
  const withSites = runs.map((each) => ({ ...each, sites: ProgressMap.of([]) }));
  return currentStatuses(rollouts, withSites).map(({ state, words }) => `${state} ${words}`);
}

test.each<[Phase, string]>([
  [{ kind: "planned" }, "pending pos-2: pos 1.4.2 is waiting to start"],
  [
    { kind: "rolling", wave: 1, step: "soaking", since: 1 },
    "pending pos-2: rolling out pos 1.4.2 to wave rest, 2 of 2",
  ],
  [{ kind: "paused", because: person, since: 1 }, "failure pos-2 paused: by ada: stock-taking"],
  [{ kind: "completed", at: 1 }, "success pos-2: pos 1.4.2 completed"],
  [{ kind: "reverted", at: 1, because: person }, "failure pos-2 reverted: by ada: stock-taking"],
  [{ kind: "aborted", who: "ada", reason: "no", at: 1 }, "failure pos-2 aborted by ada: no"],
])("the status of a commit is that of the last run: %j", (phase, words) => {
  expect(statuses(phase)).toEqual([words]);
});

test("a refused file has an error status with file and line; a deleted file, or an id that is no commit, has none", () => {
  const refused = "schema: unknown key (rollouts/pos.yaml:6 /waves/0/soack)";
  expect(statuses({ kind: "planned" }, { refused })).toEqual([`error ${refused}`]);
  expect(statuses({ kind: "planned" }, { sha256: null })).toEqual([]);
  expect(statuses({ kind: "planned" }, { commit: "main#2" })).toEqual([]);
});
