/** The fast lane shortens the soaks of one change, and of nothing else. */
import { expect, test } from "vitest";
import { MIN } from "../../sim/releases/world.ts";
import {
  accept,
  command,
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
} from "./scripted-team.ts";

const FAST = { lines: { lane: "fast" } };

function minutesPass(count: number): Step {
  return (team) => team.stage.pass(count * MIN);
}

/** 1.1.1 is in its first wave, and 1.1.2 waits behind it. */
const BUSY = [ship({ vat: "m1" }, FAST), ship({ motto: "m2" })];

test.each<[string, Step[]]>([
  ["a pull request", [ship({ vat: "m1" }, FAST)]],
  ["a pull request that the hub reads before the job", [merge({ vat: "m1" }, FAST), job()]],
  ["a pull request whose first job is cancelled", [ship({ vat: "m1" }, { ...FAST, isCancelled: true }), job()]],
  ["a pull request after that of the change", [merge({ vat: "m1" }), merge({}, FAST), job()]],
  ["a release", [release({ vat: "m1" }, { lane: "fast" })]],
  ["a release of the version that is in its waves", [release({ vat: "m1" }), release({}, { lane: "fast" })]],
])("with a lane from %s, the first wave soaks for 15 minutes", async (_name, steps) => {
  const team = await play([...steps, minutesPass(12)]);
  expect(team.output).toContain("pos takes the fast lane, which shortens the soaks of planned waves to 15 minutes");
  expect(await team.sitesWith("m1")).toBe(1);
  await team.stage.pass(4 * MIN);
  expect(await team.sitesWith("m1")).toBe(4);
});

test.each<[string, Step[]]>([
  ["the next merge", [ship({ vat: "m1" }, FAST), dayPasses, ship({ motto: "m2" })]],
  ["the next release", [release({ vat: "m1" }, { lane: "fast" }), dayPasses, release({ motto: "m2" })]],
  ["a merge that has waited for it", [...BUSY, minutesPass(20), job()]],
  ["the merge after a person's own lane", [ship({ vat: "m1" }), merge({}, FAST), dayPasses, ship({ motto: "m2" })]],
])("the lane ends with %s", async (_name, steps) => {
  const team = await play([...steps, minutesPass(30)]);
  expect((await team.production()).text).not.toContain("lane");
  expect([await team.sitesWith("m1"), await team.sitesWith("m2")]).toEqual([4, 1]);
});

test("an ordinary merge waits until the fast run has finished", async () => {
  const team = await play(BUSY);
  expect(await team.production()).toMatchObject({ version: "1.1.1", waiting: ["1.1.2"] });
});

test.each<[string, Step[], RegExp]>([
  ["a version in its waves", [ship({ vat: "m1" }), ship({ motto: "m3" }, FAST)], /changes of 1.1.1, .*prices/],
  ["a paused version", [ship({ vat: "m1" }), command("pause"), ship({ motto: "m3" }, FAST)], /changes of 1.1.1/],
  [
    "a version that waits",
    [...BUSY, ship({ timeout: "m3" }, { lines: { laneVersion: "1.1.3" } })],
    /changes of 1.1.2, .*`base: 1.1.1`/,
  ],
  ["an earlier merge without a job", [merge({ vat: "m1" }), ship({ motto: "m3" }, FAST)], /bring 2 changes/],
  ["a later merge before the job", [merge({ motto: "m3" }, FAST), ship({ vat: "m1" })], /bring 2 changes/],
  ["what a silent hub may still roll out", [ship({ motto: "m3" }, { ...FAST, ...SILENT })], /the hub has not said/],
])("a version that would carry %s along is refused once", async (_name, steps, words) => {
  const team = await play(steps);
  expect(team.refusals()).toEqual(["carried-change"]);
  expect(team.output).toMatch(words);
  expect(team.output).toContain("make it a hotfix");
  expect(await team.sitesWith("m3")).toBe(0);
  await accept(team);
  expect(team.refusals()).toEqual([]);
  expect(await team.production()).toMatchObject({ text: expect.stringContaining("laneVersion"), waiting: [] });
});

test.each<[string, Step[]]>([
  ["the plan of a pull request", [ship({ vat: "m1" }), plan({ motto: "m2" }, FAST)]],
  ["a release", [ship({ vat: "m1" }), release({ motto: "m2" }, { lane: "fast" })]],
  [
    "the next time, although the name is still under `accept`",
    [
      ship({ vat: "m1" }),
      ship({ motto: "m2" }, FAST),
      accept,
      dayPasses,
      ship({ vat: "m3" }),
      plan({ motto: "m4" }, FAST),
    ],
  ],
])("%s is refused too", async (_name, steps) => {
  expect((await play(steps)).refusals()).toEqual(["carried-change"]);
});

test.each<[string, Step[]]>([
  ["after a version that has completed", [ship({ vat: "m1" }), dayPasses, ship({ motto: "m2" }, FAST)]],
  ["after a version in the fast lane", [ship({ vat: "m1" }, FAST), release({ motto: "m2" }, { lane: "fast" })]],
  ["that takes the unfinished change back", [ship({ vat: "m1" }), ship({ vat: "first", motto: "m2" }, FAST)]],
  [
    "that is a rollback",
    [ship({ vat: "m1" }), ship({ motto: "m2" }), ship({ motto: "first" }, { ...FAST, message: REVERT })],
  ],
])("nothing refuses a fast version %s", async (_name, steps) => {
  expect((await play(steps)).output).not.toMatch(/carried-change|take along/);
});

test("a person's pause holds the fast version too", async () => {
  const team = await play([ship({ vat: "m1" }), command("pause"), ship({ motto: "m2" }, FAST), accept, dayPasses]);
  expect(await team.production()).toMatchObject({ run: { version: "1.1.2", phase: "paused" } });
  expect(await team.sitesWith("m2")).toBe(0);
});

test("the lane does not excuse a change that was reverted", async () => {
  const team = await play([ship({ vat: "m1" }), command("revert"), ship({ motto: "m2" }, FAST)]);
  expect(team.refusals()).toEqual(["reverted"]);
});

test("the plan says that written waves keep their soaks", async () => {
  const team = await play([plan({ vat: "m1" }, FAST)], { pos: { waves: [{ name: "lab", take: 1, soak: "1h" }] } });
  expect(team.output).toContain("pos takes the fast lane, but keeps the soaks of its written waves");
});

test("`release --lane emergency` replaces the fast lane", async () => {
  const team = await play([release({ vat: "m1" }, { lane: "fast" }), release({}, { lane: "emergency" })]);
  expect(await team.production()).toMatchObject({ run: { version: "1.1.1", isEmergency: true } });
});
