import { expect, test } from "vitest";
import type { CourseState } from "../../../shared/contract/api/promotion.ts";
import { type Change, decidePromotions, type PromotionInput } from "../../../shared/promotion/decide.ts";
import type { PathVersion } from "../../../shared/verify/upgrade-path.ts";

/** Versions are numbers here. Unless a case says more, 1 has completed, 2 runs, and 3 is merged. */
interface Facts extends Partial<Pick<PromotionInput, "mayWait" | "isNeeded" | "wentBack" | "after">> {
  present?: number;
  wanted?: number;
  change?: Change;
  waiting?: number[];
  waited?: number[];
  state?: CourseState | "no answer";
  /** The hub has read this version in the file. */
  read?: number;
  isOutrun?: boolean;
  completed?: number[];
}

/** Maps a version to the one that its `from` names. */
type Froms = Record<number, number>;

const nameOf = (number: number): string => `1.${number}.0`;

/** Returns a line such as `2, and 3 4 wait: run` for each rollout. */
function decide(rollouts: Record<string, Facts>, froms: Froms = {}): string[] {
  const versionOf = (number: number): PathVersion => {
    const from = froms[number];
    return { version: nameOf(number), pair: [1, number], from: from === undefined ? undefined : [1, from] };
  };
  const inputs = Object.entries(rollouts).map(([name, facts]): PromotionInput => {
    const { present = 2, waiting = [], waited = [], state = "going", isOutrun = false, change = "edit" } = facts;
    const { wanted = change === "none" ? (waiting.at(-1) ?? present) : (waiting.at(-1) ?? present) + 1 } = facts;
    const { completed = state === "completed" ? [1, present] : [1], read = present } = facts;
    const { mayWait = true, isNeeded = false, wentBack = false, after = [] } = facts;
    const course = { version: nameOf(read), isOutrun, completed: completed.map(nameOf) };
    return {
      name,
      present: versionOf(present),
      wanted: versionOf(wanted),
      change,
      waiting: waiting.map(versionOf),
      waited: waited.map(nameOf),
      mayWait,
      isNeeded,
      wentBack,
      after,
      course: state === "no answer" ? null : { ...course, state },
    };
  });
  return decidePromotions(inputs, [1, 2, 3, 4, 5, 6].map(versionOf)).map(({ version, waiting, waited, wait }) => {
    const start = `${version.pair[1]}${waited.includes(version.version) ? " (left to finish)" : ""}`;
    return wait === null ? start : `${start}, and ${waiting.map(({ pair }) => pair[1]).join(" ")} wait: ${wait.kind}`;
  });
}

const JOB = { change: "none", waiting: [3, 4] } satisfies Facts;

test.each<[string, Facts, string, Froms?]>([
  ["a merge on the first day replaces the run", {}, "3"],
  ["a merge waits once merges have outrun the soaks", { isOutrun: true }, "2, and 3 wait: run"],
  ["a further merge waits too", { waiting: [3] }, "2, and 3 4 wait: run"],
  ["a job leaves the run alone", JOB, "2, and 3 4 wait: run"],
  ["a job starts the newest version after the run", { ...JOB, state: "completed" }, "4 (left to finish)"],
  ["so does a merge that comes before the job", { waiting: [3], state: "completed" }, "4 (left to finish)"],
  ["the promoted run is left to finish", { waited: [2] }, "2 (left to finish), and 3 wait: run"],
  [
    "also before the hub has read it",
    { waited: [2], read: 1, state: "completed" },
    "2 (left to finish), and 3 wait: run",
  ],
  ["a merge after a calm time is an ordinary release", { waited: [2], state: "completed" }, "3"],
  ["a run that lacks its sites for days holds nothing up", { ...JOB, state: "stalled" }, "4 (left to finish)"],

  ["a fix replaces a paused run", { isOutrun: true, state: "paused" }, "3"],
  ["a fix replaces a suspect run, with what waits", { waiting: [3], state: "suspect" }, "4 (left to finish)"],
  ["a fix follows a revert at the hub", { waiting: [3], state: "stopped" }, "4 (left to finish)"],
  ["a fix follows a revert in Git", { isOutrun: true, wentBack: true }, "3"],
  ["a fix is ready when the fleet is resumed", { isOutrun: true, state: "fleet-paused" }, "3"],
  ["late sites wait for the fix of a completed version", { waiting: [3], state: "paused", completed: [1, 2] }, "4"],
  ["without the hub, a merge starts if nothing waits", { state: "no answer" }, "3"],
  ["but it starts nothing that has been waiting", { waiting: [3], state: "no answer" }, "2, and 3 4 wait: no-answer"],
  ["unless it takes a change back", { waiting: [3], state: "no answer", change: "fix" }, "4"],
  ["written waves never wait", { isOutrun: true, mayWait: false }, "3"],

  ["what waits is no fix for a paused run", { ...JOB, state: "paused" }, "2, and 3 4 wait: paused"],
  ["nor for a suspect one", { ...JOB, state: "suspect" }, "2, and 3 4 wait: suspect"],
  ["nor for a reverted one", { ...JOB, state: "stopped" }, "2, and 3 4 wait: reverted"],
  ["nor after a revert in Git", { ...JOB, state: "completed", wentBack: true }, "2, and 3 4 wait: reverted"],
  ["nor without the hub", { ...JOB, state: "no answer" }, "2, and 3 4 wait: no-answer"],
  ["nor once the file has written waves", { ...JOB, state: "paused", mayWait: false }, "2, and 3 4 wait: paused"],
  ["a state of a newer hub needs a person", { ...JOB, state: "new" as CourseState }, "2, and 3 4 wait: paused"],

  ["a rollback drops what waits", { ...JOB, wanted: 1 }, "1"],
  ["a revert that needs a new version starts at once", { waiting: [3], change: "fix", isOutrun: true }, "4"],
  ["the revert of all that waits leaves the run alone", { ...JOB, wanted: 2 }, "2"],
  ["so does the revert of the last merge", { ...JOB, change: "withdrawal", wanted: 3 }, "2, and 3 wait: run"],
  ["so does that of an earlier merge", { ...JOB, change: "withdrawal", wanted: 5 }, "2, and 5 wait: run"],
  ["and that is no fix", { ...JOB, change: "withdrawal", wanted: 5, state: "paused" }, "2, and 5 wait: paused"],
  ["a person has started the older version", { ...JOB, present: 3 }, "3 (left to finish), and 4 wait: run"],

  ["merged values need the new version", { isOutrun: true, isNeeded: true }, "3"],
  ["the file's values need a waiting one", { ...JOB, isNeeded: true, state: "refused" }, "4 (left to finish)"],
  ["values do not end a pause", { ...JOB, isNeeded: true, state: "paused" }, "2, and 3 4 wait: paused"],

  ["a step is left to finish on its first day", {}, "2, and 3 wait: step", { 3: 2 }],
  ["also if its sites are away", { state: "stalled" }, "2, and 3 wait: step", { 3: 2 }],
  ["a run is replaced if an earlier version is the step", {}, "3", { 3: 1 }],
  ["a waiting step goes first", { ...JOB, state: "completed" }, "3 (left to finish), and 4 wait: run", { 4: 3 }],
  ["a step is not withdrawn", { ...JOB, change: "withdrawal", wanted: 5 }, "2, and 3 5 wait: run", { 5: 3 }],
])("%s", (_name, facts, expected, froms) => {
  expect(decide({ pos: facts }, froms)).toEqual([expected]);
});

const DONE = { state: "completed" } satisfies Facts;

test.each<[string, staging: Facts, production: Facts, string[], Froms?]>([
  ["production finishes what staging has passed", DONE, {}, ["3", "2, and 3 wait: run"]],
  ["it follows if staging leaves its version unfinished", {}, {}, ["3", "3"]],
  ["both wait for the run of staging", { isOutrun: true }, {}, ["2, and 3 wait: run", "2, and 3 wait: run"]],
  [
    "it takes what staging runs, and not what waits there",
    { present: 3, waiting: [4], change: "none", completed: [1, 2] },
    { ...JOB, ...DONE },
    ["3, and 4 wait: run", "3 (left to finish), and 4 wait: run"],
  ],
  [
    "it waits for staging to go on",
    { ...JOB },
    { ...JOB, ...DONE },
    ["2, and 3 4 wait: run", "2, and 3 4 wait: after"],
  ],
  [
    "it takes a step that staging has completed",
    { present: 4, change: "none", completed: [2, 3] },
    { ...JOB, ...DONE },
    ["4", "3 (left to finish), and 4 wait: run"],
    { 4: 3 },
  ],
  ["a fix for production passes staging at once", { isOutrun: true }, { state: "paused" }, ["3", "3"]],
  ["a fix for staging reaches production too", { state: "paused", completed: [1, 2] }, {}, ["3", "3"]],
  [
    "a version that is paused in staging is not promoted",
    { present: 4, change: "none", state: "paused" },
    { ...JOB, ...DONE },
    ["4", "2, and 3 4 wait: paused"],
  ],
  [
    "a rollback in staging leaves production alone",
    { present: 4, wanted: 3, change: "none", state: "paused", completed: [2, 3] },
    { ...JOB, change: "withdrawal", wanted: 3 },
    ["3", "2, and 3 wait: run"],
  ],
  ["staging does not hold up written waves", { isOutrun: true }, { mayWait: false }, ["3", "3"]],
])("with `after`, %s", (_name, staging, production, expected, froms) => {
  expect(decide({ staging, pos: { ...production, after: ["staging"] } }, froms)).toEqual(expected);
});
