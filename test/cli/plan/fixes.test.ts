/** A fix does not wait behind the run that it mends, and a merge from before the trouble is no fix. */
import { expect, test } from "vitest";
import { planFleet } from "../../../cli/plan/plan-fleet.ts";
import { command, dayPasses, job, merge, plan, playStaged, REVERT, release, type Step, ship } from "./scripted-team.ts";

/** The wrong rate has reached one of three shops, and an unrelated merge waits. */
const SPREADING = [ship({ vat: "m1" }), ship({ motto: "m2" })];
const CANCELLED = { isCancelled: true };

test.each<[string, Step, string, string[]]>([
  ["an edit that restores the old rate starts at once", ship({ vat: "first" }), "1.1.3", []],
  ["so it does together with another change", ship({ vat: "first", timeout: "m3" }), "1.1.3", []],
  ["a release by a person starts at once", release({ vat: "m3" }), "1.1.3", []],
  ["a merge with a lane starts at once", ship({ vat: "m3" }, { lines: { lane: "emergency" } }), "1.1.3", []],
  ["an unrelated merge waits", ship({ timeout: "m3" }), "1.1.1", ["1.1.2", "1.1.3"]],
  ["the revert of what only waits leaves the run alone", ship({ motto: "first" }, { message: REVERT }), "1.1.1", []],
  ["so does an edit with the same effect", ship({ motto: "first" }), "1.1.1", []],
])("while a fault spreads, %s", async (_name, step, version, waiting) => {
  const team = await playStaged([...SPREADING, step]);
  expect(await team.production()).toMatchObject({ version, waiting });
});

test("no further shop gets a rate that main has taken back, and the fix passes the waves", async () => {
  const team = await playStaged([...SPREADING, ship({ vat: "first" })]);
  expect([await team.sitesWith("m1"), await team.sitesWith("m2")]).toEqual([0, 2]);
  await dayPasses(team);
  expect([await team.sitesWith("m1"), await team.sitesWith("m2")]).toEqual([0, 4]);
});

test.each<[string, Step[], string]>([
  ["a merge whose job has finished before", [ship({ motto: "m2" }), command("pause"), job()], "1.1.1"],
  ["a merge whose job was cancelled before", [ship({ motto: "m2" }, CANCELLED), command("pause"), job()], "1.1.1"],
  ["a merge whose job has never begun", [merge({ motto: "m2" }), command("pause"), job()], "1.1.1"],
  ["a merge after", [command("pause"), ship({ motto: "m2" })], "1.1.2"],
  ["a merge after, whose first job is cancelled", [command("pause"), ship({ motto: "m2" }, CANCELLED), job()], "1.1.2"],
])("only a merge after a pause may cure it: %s", async (_name, steps, version) => {
  const team = await playStaged([ship({ vat: "m1" }), ...steps]);
  expect(await team.production()).toMatchObject({ version });
  expect((await team.stage.look()).versions).toEqual(["1.1.2", "1.1.1", "1.1.0"]);
  expect(/^waiting: .*1\.1\.2 does not start by itself/m.test(team.output)).toBe(version === "1.1.1");
});

test("after a cancelled job, an old merge does not replace a run whose sites have trouble", async () => {
  const breakSites: Step = async ({ stage }) => {
    for (const [id, site] of stage.fleet.sites)
      if (id !== "s-0") site.works = (_bundle, version) => version !== "1.1.1";
    await stage.pass(600_000);
  };
  const team = await playStaged([ship({ vat: "m1" }), ship({ motto: "m2" }, CANCELLED), breakSites, job()]);
  expect(await team.production()).toMatchObject({ version: "1.1.1", waiting: ["1.1.2"] });
  expect(team.output).toMatch(/1\.1\.2 waits/);
});

test("a merge from just before a pause is no fix, although the job has built for minutes", async () => {
  const twoMinutesPass: Step = ({ stage }) => stage.pass(120_000);
  const steps = [ship({ vat: "m1" }), merge({ motto: "m2" }), twoMinutesPass, command("pause"), twoMinutesPass];
  const { state, request } = (await playStaged(steps)).stage.pipeline.apply(CANCELLED);
  const slow = { ...state, now: state.now - 180_000, hub: state.hub && { ...state.hub, exportedAt: state.now } };
  const texts = planFleet(slow, request).notices.map(({ text }) => text);
  expect(texts).toContainEqual(expect.stringContaining("1.1.2 does not start by itself"));
});

test("the plan of a pull request that leaves the folder alone takes no older merge for a fix", async () => {
  const otherFile = plan({}, { lines: { values: "{ BANNER: w3 }" } });
  const { output } = await playStaged([ship({ vat: "m1" }), merge({ motto: "m2" }), command("pause"), otherFile]);
  expect(output).toContain("1.1.2 does not start by itself");
});
