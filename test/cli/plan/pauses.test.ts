import { expect, test } from "vitest";
import {
  approve,
  command,
  dayPasses,
  job,
  merge,
  plan,
  play,
  playStaged,
  type Step,
  setOnline,
  ship,
} from "./scripted-team.ts";

const LANE = { lines: { lane: "emergency" } };
const STAYS = /^waiting: a person has paused the run pos-2, and the pause stays for the new version/m;
const ENDS = /^warning: a person has paused the run pos-2, and this merge ends that pause/m;

/** The row plans a pull request, and then merges it. */
test.each<[string, Parameters<typeof plan>, Step[], RegExp, number]>([
  ["a merge", [{ motto: "m2" }], [], STAYS, 0],
  ["an emergency", [{ motto: "m2" }, LANE], [approve], ENDS, 4],
])("the plan of %s says what becomes of a person's pause", async (_name, request, steps, words, sites) => {
  const paused = [ship({ vat: "m1" }), command("pause")];
  expect((await play([...paused, plan(...request)])).output).toMatch(words);
  const team = await play([...paused, ship(...request), ...steps, dayPasses]);
  expect(await team.sitesWith("m2")).toBe(sites);
});

test("a version that a person writes into the file ends the pause, as the plan says", async () => {
  const paused = [ship({ vat: "m1" }), ship({ motto: "m2" }), command("pause")];
  const promotion = { lines: { version: "1.1.2" } };
  expect((await playStaged([...paused, plan({}, promotion)])).output).toMatch(ENDS);
  const team = await playStaged([...paused, merge({}, promotion), job(), dayPasses]);
  expect(await team.sitesWith("m2")).toBe(4);
});

test("a rollout with other values pauses when another one stops their version, and resume goes on", async () => {
  const sideBySide = { staging: { sites: { env: "staging" } }, pos: { sites: { env: "prod" } } };
  const abortStaging: Step = ({ stage }) => stage.command({ verb: "abort", rollout: "staging" });
  const ownValues = [setOnline("s-0", false), merge({}, { lines: { values: "{ BANNER: w1 }" } }), dayPasses];
  const team = await play([...ownValues, ship({ vat: "m2" }), abortStaging, dayPasses], sideBySide);
  expect(await team.production()).toMatchObject({ run: { version: "1.1.1", phase: "paused" } });
  expect(await team.sitesWith("m2")).toBe(1);
  await command("resume")(team);
  await dayPasses(team);
  expect(await team.sitesWith("m2")).toBe(3);
});
