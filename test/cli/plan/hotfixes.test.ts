/** A hotfix names its base. It passes a version that is in its waves, and leaves nothing to undo. */
import { expect, test } from "vitest";
import { HOTFIX, HOTFIX_SOURCE } from "../../sim/merges/hotfix-folder.ts";
import { FIRST_SETTINGS, FOLDER, sourceFiles } from "../../sim/merges/sources.ts";
import {
  accept,
  command,
  dayPasses,
  job,
  play,
  playStaged,
  REVERT,
  release,
  type ScriptedTeam,
  SILENT,
  type Step,
  ship,
} from "./scripted-team.ts";

const TILL = `${HOTFIX}/till.yaml`;

/** Merges a hotfix that gives the till another timeout. */
function hotfix(timeout = "m9", lines = "base: 1.1.0"): Step {
  const till = sourceFiles({ ...FIRST_SETTINGS, timeout }, [], "").get(`${FOLDER}/till.yaml`) ?? "";
  const files = new Map([
    [HOTFIX_SOURCE, `kind: BundleSource/v1\nname: pos\n${lines}\n`],
    [TILL, till],
  ]);
  return ({ stage }) => stage.merge([{ message: "Fix the till", files }]);
}

function deleteHotfix(message: string): Step {
  return ({ stage }) => stage.merge([{ message, files: new Map([HOTFIX_SOURCE, TILL].map((file) => [file, null])) }]);
}

/** Counts the sites with the newer version's change, and those with the fix. */
async function counts(team: ScriptedTeam): Promise<number[]> {
  return [await team.sitesWith("m1"), await team.sitesWith("m9")];
}

/** 1.1.1 soaks at one of the four sites. */
const IN_WAVES = [ship({ vat: "m1" })];
const FIXED = [...IN_WAVES, hotfix(), job(), dayPasses];

test.each<[string, Step[]]>([
  ["in its waves", [...IN_WAVES, hotfix(), job()]],
  ["in its waves, with a silent hub", [...IN_WAVES, hotfix(), job(SILENT)]],
  ["in its waves, after a cancelled job", [...IN_WAVES, hotfix(), job({ isCancelled: true }), job()]],
])("a hotfix passes a version that is %s, whose site keeps it", async (_name, steps) => {
  const team = await play(steps);
  expect(team.output).toMatch(/pos 1.1.0 -> 1.1.1-hotfix.1.*1.1.1 stays at .*get no fix.*1.1.1 is not stopped/s);
  expect(team.output).not.toMatch(/ROLLBACK|error|warning/);
  expect(await counts(team)).toEqual([1, 1]);
  await dayPasses(team);
  await job()(team);
  expect(await counts(team)).toEqual([1, 3]);
  expect(await team.production()).toMatchObject({ waiting: ["1.1.1"], run: { phase: "completed" } });
  expect(team.output).toMatch(/^waiting: pos 1.1.1 waits, because it would take away the fix of 1.1.1-hotfix.1.*$/);
});

test("without a newer version, all sites get the hotfix, and later jobs only remind", async () => {
  const team = await play([hotfix(), job(), dayPasses, job()]);
  expect(await counts(team)).toEqual([0, 4]);
  expect((await team.production()).text).not.toContain("keep");
  expect(team.output).toMatch(/^reminder: .* bundles\/pos lacks its fix.*$/);
});

test("a second change of the hotfix gets the next number, and the newer version still waits", async () => {
  const team = await play([...FIXED, hotfix("m8"), job(), dayPasses]);
  expect(await team.production()).toMatchObject({ version: "1.1.1-hotfix.2", waiting: ["1.1.1"] });
  expect([await team.sitesWith("m1"), await team.sitesWith("m8")]).toEqual([1, 3]);
});

test("a hotfix in the fast lane carries nothing along", async () => {
  const withLane: Step = async (team) => {
    await hotfix()(team);
    await ship({}, { lines: { lane: "fast" } })(team);
  };
  const team = await play([...IN_WAVES, withLane]);
  await team.stage.pass(20 * 60_000);
  expect(await counts(team)).toEqual([1, 3]);
});

test.each<[string, Step[]]>([
  ["after the hotfix's run", [...FIXED, ship({ timeout: "m9" })]],
  ["during the hotfix's run", [...IN_WAVES, hotfix(), job(), ship({ timeout: "m9" }), dayPasses, job()]],
  ["in the same pull request", [...IN_WAVES, hotfix(), ship({ timeout: "m9" }), job(), dayPasses, job()]],
  ["by a release", [...FIXED, release({ timeout: "m9" })]],
])("once the original has the fix %s, nothing is left to undo", async (_name, steps) => {
  const team = await play([...steps, dayPasses]);
  expect(team.output).toContain("deletes bundles/pos-hotfix");
  expect(await counts(team)).toEqual([4, 4]);
  const { text, waiting } = await team.production();
  expect([text.includes("keep"), waiting, team.stage.read(HOTFIX_SOURCE)]).toEqual([false, [], undefined]);
  await job()(team);
  expect(team.output).toBe("");
});

test("the original's version waits until the hotfix has reached the sites", async () => {
  const team = await play([...IN_WAVES, hotfix(), job(), ship({ timeout: "m9" })]);
  expect(await team.production()).toMatchObject({ version: "1.1.1-hotfix.1", waiting: ["1.1.2"] });
});

test("if the original gets exactly the hotfix's content, only the folder goes", async () => {
  const team = await play([hotfix(), job(), dayPasses, ship({ timeout: "m9" })]);
  expect([(await team.production()).version, team.stage.read(TILL)]).toEqual(["1.1.1-hotfix.1", undefined]);
  await ship({ motto: "m3" })(team);
  expect(team.output).not.toMatch(/error|warning/);
  expect((await team.production()).version).toBe("1.1.1");
});

test.each<[string, Step[]]>([
  ["a later version", [...FIXED, ship({ motto: "m3" })]],
  ["a later version with the message of a revert", [...FIXED, ship({ motto: "m3" }, { message: REVERT })]],
  ["a later version with a third value", [...FIXED, ship({ timeout: "m3" })]],
  ["a release", [...FIXED, release({ motto: "m3" })]],
])("%s that would take the fix away is refused once", async (_name, steps) => {
  const team = await play(steps);
  expect(team.refusals()).toEqual(["lost-fix"]);
  expect(await counts(team)).toEqual([1, 3]);
  for (const step of [accept, dayPasses]) await step(team);
  expect(await counts(team)).toEqual([4, 0]);
});

test("a release does not start the waiting version either", async () => {
  const team = await play([...FIXED, release({}), dayPasses]);
  expect(team.output).toMatch(/stays at the hotfix.*lost-fix:1.1.1-hotfix.1/);
  expect(await counts(team)).toEqual([1, 3]);
});

test("the waiting version goes on once a person accepts that it lacks the fix", async () => {
  const team = await play([...FIXED, ship({ accept: "lost-fix:1.1.1-hotfix.1" }), dayPasses]);
  expect(await counts(team)).toEqual([4, 0]);
});

test.each<[string, Step[]]>([
  ["in Git", [...FIXED, deleteHotfix(REVERT), job()]],
  ["in Git, with a silent hub", [...FIXED, deleteHotfix(REVERT), job(SILENT)]],
  ["at the hub, and then in Git", [...FIXED, command("revert"), deleteHotfix(REVERT), job()]],
])("a hotfix that is reverted %s leaves its sites at once, and the newer version goes on", async (_name, steps) => {
  const team = await play(steps);
  expect(team.output).toContain("ROLLBACK of pos 1.1.1-hotfix.1 -> 1.1.0");
  expect(await counts(team)).toEqual([1, 0]);
  for (const step of [dayPasses, job(), dayPasses]) await step(team);
  expect(await counts(team)).toEqual([4, 0]);
  expect((await team.production()).text).not.toContain("keep");
});

test("a revert without the message is not refused either, but passes the waves", async () => {
  const team = await play([...FIXED, deleteHotfix("Clean up"), job()]);
  expect(team.output).toMatch(/warning: pos 1.1.1 would take away the fix/);
  await dayPasses(team);
  expect(await counts(team)).toEqual([4, 0]);
});

test("if the newer version is reverted, its site gets the hotfix", async () => {
  const team = await play([...FIXED, ship({ vat: "first" }, { message: REVERT }), dayPasses]);
  expect(await counts(team)).toEqual([0, 4]);
  expect(await team.production()).toMatchObject({ waiting: [] });
});

test("a hotfix of a version that the sites have left is refused", async () => {
  const team = await play([...IN_WAVES, dayPasses, hotfix(), job()]);
  expect(team.output).toMatch(/error: .*write `base: 1.1.1`/s);
  expect(await counts(team)).toEqual([4, 0]);
});

test("a hotfix for production does not wait for staging, which has a newer version", async () => {
  const team = await playStaged([...IN_WAVES, hotfix("m9", "base: 1.1.0\nrollouts: [pos]"), job()]);
  expect(team.output).not.toMatch(/error|after staging/);
  await dayPasses(team);
  expect(await team.production()).toMatchObject({ run: { version: "1.1.1-hotfix.1", phase: "completed" } });
  for (const step of [ship({ timeout: "m9" }), dayPasses, job(), dayPasses, dayPasses]) await step(team);
  expect([...(await counts(team)), team.stage.read(TILL)]).toEqual([4, 4, undefined]);
});
