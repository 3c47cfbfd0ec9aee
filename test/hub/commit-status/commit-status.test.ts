import { expect, test } from "vitest";
import { unsentStatuses } from "../../../hub/features/commit-status/commit-status.ts";
import type { FleetMember } from "../../../hub/fleet/site.ts";
import { FINAL_OUTLOOK, type RunOutlook } from "../../../hub/rollout/model/outlook.ts";
import type { Phase } from "../../../hub/rollout/model/run.ts";
import type { CommitStatus } from "../../../hub/store/store.ts";
import { seen as fileOf } from "../../contract/store/samples.ts";
import { byPerson, failures, held, rollback } from "../rollout/outlook.ts";
import { runOf, seen, siteOf, snapshotOf } from "../views/sample.ts";

const COMMIT = "c".repeat(40);
const person = byPerson("ada", "stock-taking");
const WELL = "No site is unhealthy, and none is offline.";
const BROKEN = { objects: { total: 3, healthy: 1, drifted: 0 } };

interface Scene {
  file?: Parameters<typeof fileOf>[1];
  members?: FleetMember[];
  sent?: CommitStatus[];
}

function outlookIn(phase: Phase): RunOutlook | undefined {
  if (phase.kind === "paused") return held(phase.because);
  if (phase.kind === "reverted") return rollback(phase.because);
  return phase.kind === "aborted" ? FINAL_OUTLOOK : undefined;
}

function unsent(phase: Phase, { file = {}, members = [siteOf("s-1"), siteOf("s-2")], sent = [] }: Scene = {}) {
  const older = seen(runOf({}, { id: "pos-1", phase: { kind: "completed", at: 1 } }));
  const runs = [older, seen(runOf({ "s-1": [0, "reverted"], "s-2": [1, "pending"] }, { phase }), outlookIn(phase))];
  const snapshot = snapshotOf({ members, runs, rollouts: [fileOf("pos", { commit: COMMIT, ...file })] });
  return unsentStatuses(snapshot, new Map(sent.map((each) => [each.rollout, each])));
}

const texts = (statuses: CommitStatus[]) => statuses.map(({ state, words }) => `${state} ${words}`);

test.each<[Phase, string]>([
  [{ kind: "planned" }, `pending ${WELL} pos-2 waits to start with pos 1.2.0.`],
  [
    { kind: "rolling", wave: 1, step: "soaking", since: 1 },
    `pending ${WELL} pos-2 is rolling pos 1.2.0 out to wave "rest" (2 of 2).`,
  ],
  [
    { kind: "paused", because: person, since: 1 },
    `pending ${WELL} Paused by ada: stock-taking. To continue, run \`skerry rollout resume pos --reason TEXT\`.`,
  ],
  [{ kind: "completed", at: 1 }, `success ${WELL} pos-2 has completed with pos 1.2.0.`],
  [{ kind: "reverted", at: 1, because: person }, `failure ${WELL} pos-2 is reverted by ada: stock-taking.`],
  [{ kind: "aborted", who: "ada", reason: "no", at: 1 }, `failure ${WELL} pos-2 was aborted by ada: no.`],
])("the status of a commit is that of the last run: %j", (phase, words) => {
  expect(texts(unsent(phase))).toEqual([expect.stringContaining(words)]);
  expect(unsent(phase, { sent: unsent(phase) })).toEqual([]);
});

test("a failure is sent again when its sites have recovered, and not at each change of their health", () => {
  const failed = [{ site: "s-1", outcome: "reverted", code: "unhealthy" } as const];
  const because = failures(failed, { wave: "north", over: "0%" });
  const phase = { kind: "paused", because, since: 1 } as const;
  const first = unsent(phase, { members: [siteOf("s-1", BROKEN), siteOf("s-2")] });
  expect(texts(first)[0]).toMatch(/^failure 1 of 2 sites is unhealthy, and none is offline\. Paused because/);
  expect(unsent(phase, { members: [siteOf("s-1", BROKEN), siteOf("s-2", BROKEN)], sent: first })).toEqual([]);

  const second = unsent(phase, { sent: first });
  // GitHub shows 140 characters, and they reach the advice.
  expect(second[0]?.words.slice(0, 140)).toMatch(/^No site is unhealthy, .* in wave "north"\. Release a fix, or run/);
  expect(unsent(phase, { members: [siteOf("s-1", BROKEN)], sent: second })).toEqual([]);
});

test("a refused file has an error status with file and line; a deleted file, or an id that is no commit, has none", () => {
  const refused = "schema: unknown key (rollouts/pos.yaml:6 /waves/0/soack)";
  expect(texts(unsent({ kind: "planned" }, { file: { refused } }))).toEqual([`error ${refused}`]);
  expect(unsent({ kind: "planned" }, { file: { sha256: null } })).toEqual([]);
  expect(unsent({ kind: "planned" }, { file: { commit: "main#2" } })).toEqual([]);
});

test("the wording of a status that was sent does not decide whether another one follows", () => {
  const phase = { kind: "aborted", who: "ada", reason: "no", at: 1 } as const;
  expect(unsent(phase, { sent: unsent(phase).map((each) => ({ ...each, words: "other words" })) })).toEqual([]);
});

test("a merge does not stay pending after the next one has overtaken it", () => {
  const [commit, merges] = ["a".repeat(40), ["b".repeat(40)]];
  const overtaken = runOf({}, { id: "pos-1", commit, phase: { kind: "superseded", by: "pos-2", at: 1 } });
  const runs = [seen(overtaken), seen(runOf({}, { phase: { kind: "planned" } }))];
  const snapshot = snapshotOf({ runs, rollouts: [fileOf("pos", { commit: COMMIT })] });
  const sent: CommitStatus = { rollout: "pos", commit, merges, state: "pending", words: "" };
  expect(unsentStatuses(snapshot, new Map([["pos", sent]]))).toMatchObject([
    { commit, merges, state: "failure", words: "pos-1 was superseded by pos-2." },
    { commit: COMMIT, state: "pending" },
  ]);
});
