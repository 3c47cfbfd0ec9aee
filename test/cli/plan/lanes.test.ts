/** A lane holds for one version. */
import { expect, test } from "vitest";
import {
  approve,
  dayPasses,
  job,
  merge,
  plan,
  play,
  REVERT,
  release,
  SILENT,
  type Step,
  ship,
  writeVersion,
} from "./scripted-team.ts";

const LANE = { lines: { lane: "emergency" } };
/** The urgent fix 1.1.1 has reached all sites. */
const FIXED = [ship({ vat: "m1" }, LANE), approve, dayPasses];

test.each<[string, Step[], string]>([
  ["in the same pull request as the fix", [ship({ vat: "m1" }, LANE)], "1.1.1"],
  ["with the fix, and read by the hub before the job", [merge({ vat: "m1" }, LANE), job()], "1.1.1"],
  ["with the fix, although the hub is silent", [merge({ vat: "m1" }, LANE), job(SILENT)], "1.1.1"],
  ["with a fix whose first job is cancelled", [ship({ vat: "m1" }, { ...LANE, isCancelled: true }), job()], "1.1.1"],
  ["after the fix, and before its job", [merge({ vat: "m1" }), merge({}, LANE), job()], "1.1.1"],
  ["again for the next fix", [...FIXED, ship({ vat: "m2" }, { lines: { laneVersion: "1.1.2" } })], "1.1.2"],
])("a lane that is written %s goes with the fix's version", async (_name, steps, version) => {
  const team = await play(steps);
  const { text, run } = await team.production();
  expect(text).toContain(`version: ${version}\nlaneVersion: ${version}\n`);
  expect(run).toMatchObject({ version, isEmergency: true });
  expect(team.output).toContain("takes the emergency lane, which skips planned waves, soaks, windows and freezes");
});

test("the bad version does not go fast while the lane waits for the fix's version", async () => {
  const team = await play([ship({ vat: "m1" }), merge({ vat: "m2" }, LANE)]);
  expect(await team.production()).toMatchObject({ run: { version: "1.1.1", isEmergency: false } });
});

test.each<[string, Step[]]>([
  ["the next merge", [...FIXED, ship({ motto: "m2" })]],
  ["the next merge without the hub", [...FIXED, ship({ motto: "m2" }, SILENT)]],
  ["the next release", [...FIXED, release({ motto: "m2" })]],
  ["a merge before the approval", [ship({ vat: "m1" }, LANE), ship({ motto: "m2" })]],
  [
    "the merge after a person's own lane",
    [ship({ vat: "m1" }), merge({}, LANE), approve, dayPasses, ship({ motto: "m2" })],
  ],
  [
    "the merge after a lane that has followed a change and its revert",
    [ship({ vat: "m1" }), merge({ vat: "m3" }), merge({ vat: "m1" }), merge({}, LANE), approve, ship({ motto: "m2" })],
  ],
  [
    "a merge that comes after a person's own lane, and together with new values",
    [
      ship({ vat: "m1" }),
      merge({}, LANE),
      approve,
      merge({ motto: "m2" }, { lines: { values: "{ BANNER: w3 }" } }),
      job(),
    ],
  ],
])("a lane ends with %s", async (_name, steps) => {
  const team = await play(steps);
  const { text, run } = await team.production();
  expect(text).not.toContain("lane");
  expect(run).toMatchObject({ version: "1.1.2", isEmergency: false });
  expect(await team.sitesWith("m2")).toBe(1);
  expect(team.output).toContain("the emergency lane of pos was for an earlier version, and ends here");
});

test("a rollback ends the lane too, and needs no approval", async () => {
  const team = await play([...FIXED, ship({ vat: "first" }, { message: REVERT })]);
  expect((await team.production()).text).not.toContain("lane");
  expect(await team.sitesWith("m1")).toBe(0);
});

test.each<[string, Step[], RegExp]>([
  ["that takes the lane", [plan({ vat: "m1" }, LANE)], /pos takes the emergency lane/],
  ["after a forgotten lane", [...FIXED, plan({ motto: "m2" })], /emergency lane .* ends here.*4 sites in 2 waves/s],
])("the plan of a pull request %s says so", async (_name, steps, words) => {
  expect((await play(steps)).output).toMatch(words);
});

test("a lane that a run has used ends, also if the file was rolled back before the folder", async () => {
  const rolledBack = [ship({ vat: "m1" }), writeVersion("pos", "1.1.0"), merge({ vat: "first" })];
  const team = await play([...rolledBack, merge({}, LANE), approve, dayPasses, ship({ motto: "m2" })]);
  expect(await team.production()).toMatchObject({ run: { version: "1.1.2", isEmergency: false } });
});
