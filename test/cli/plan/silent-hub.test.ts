/** A hub that does not answer, or has not read a commit, has not said that all is well. */
import { expect, test } from "vitest";
import {
  accept,
  command,
  dayPasses,
  job,
  play,
  playStaged,
  REVERT,
  release,
  SILENT,
  type Step,
  ship,
  writeVersion,
} from "./scripted-team.ts";

const STOPPED = [ship({ vat: "m1" }), dayPasses, command("revert")];
/** Production is busy with 1.1.1, and 1.1.2 waits. */
const WAITING = [ship({ vat: "m1" }), ship({ motto: "m2" })];

test.each<[string, Step[], { phase: string; sites: number }]>([
  ["a job without the hub leaves the check to the hub", [ship({ motto: "m2" }, SILENT)], { phase: "paused", sites: 0 }],
  ["so does a release", [release({ motto: "m2" }, SILENT)], { phase: "paused", sites: 0 }],
  [
    "a person may resume that run",
    [ship({ motto: "m2" }, SILENT), command("resume")],
    { phase: "completed", sites: 4 },
  ],
  ["who has accepted the change is not asked again", [ship({ motto: "m2" }), accept], { phase: "completed", sites: 4 }],
  [
    "nor is that person asked again if the next job gets no answer",
    [ship({ motto: "m2" }), (team) => team.accept(), job(SILENT)],
    { phase: "completed", sites: 4 },
  ],
  ["a version without the change needs nobody", [ship({ vat: "m2" }, SILENT)], { phase: "completed", sites: 0 }],
])("after a revert, %s", async (_name, steps, { phase, sites }) => {
  const team = await play([...STOPPED, ...steps, dayPasses]);
  expect(await team.production()).toMatchObject({ run: { version: "1.1.2", phase } });
  expect(await team.sitesWith("m1")).toBe(sites);
});

test.each([
  ["has not read it yet", {}],
  ["does not answer", SILENT],
])("a revert in Git counts while the hub %s", async (_name, conditions) => {
  const revertAndMergeAgain: Step = async (team) => {
    await ship({ vat: "first" }, { message: REVERT })(team);
    await ship({ vat: "m1", motto: "m2" }, conditions)(team);
  };
  const team = await play([ship({ vat: "m1" }), dayPasses, revertAndMergeAgain]);
  expect(team.refusals()).toEqual(["reverted"]);
});

test.each<[string, Step[], string, string[]]>([
  ["a merge starts none of the versions that wait", [ship({ timeout: "m3" }, SILENT)], "1.1.1", ["1.1.2", "1.1.3"]],
  ["the scheduled job starts none either", [dayPasses, job(SILENT)], "1.1.1", ["1.1.2"]],
  ["the next job that gets an answer goes on", [dayPasses, job(SILENT), job()], "1.1.2", []],
])("if a request to the hub fails, %s", async (_name, steps, version, waiting) => {
  const team = await playStaged([...WAITING, ...steps]);
  expect(await team.production()).toMatchObject({ version, waiting });
  expect(/^waiting: .*hub/m.test(team.output)).toBe(waiting.length > 0);
});

test("without the hub, a change that staging has reverted is refused, although production names it", async () => {
  const team = await playStaged([
    ship({ vat: "m1" }),
    dayPasses,
    writeVersion("staging", "1.1.0"),
    ship({ motto: "m2" }, SILENT),
  ]);
  expect(team.refusals()).toEqual(["reverted"]);
});

test("without the hub, staging's second rollback counts too, although production has its changes", async () => {
  const twoVersions = [ship({ vat: "m1" }), dayPasses, ship({ timeout: "m2" }), dayPasses];
  const twoRollbacks = [writeVersion("staging", "1.1.1"), writeVersion("staging", "1.1.0")];
  const team = await playStaged([...twoVersions, ...twoRollbacks, ship({ timeout: "m3" }, SILENT)]);
  expect(team.refusals()).toEqual(["reverted"]);
});

test("if nothing waits, a release works without the hub", async () => {
  const team = await play([ship({ vat: "m1" }, SILENT), dayPasses]);
  expect(await team.sitesWith("m1")).toBe(4);
});
