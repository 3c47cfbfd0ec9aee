/** The checks and the plan start from what the sites run. */
import { expect, test } from "vitest";
import {
  accept,
  command,
  dayPasses,
  merge,
  plan,
  play,
  playStaged,
  REVERT,
  type Step,
  setOnline,
  ship,
} from "./scripted-team.ts";

test.each<[string, Step[], string[]]>([
  [
    "a fix may lack the Job of a stopped version",
    [ship({ job: "m1" }), accept, command("revert"), plan({ job: "first", vat: "m2" })],
    [],
  ],
  [
    "a fix may lack the selector of a stopped version",
    [ship({ tier: "m1" }), accept, command("revert"), plan({ tier: "first", vat: "m2" })],
    [],
  ],
  [
    "the version after a stopped one is compared with the stable one",
    [ship({ vat: "m1" }), command("revert"), plan({ vat: "first", claim: "m2" })],
    ["loss"],
  ],
  [
    "the Job of a version that is still on its way counts",
    [ship({ job: "m1", from: "1.1.0" }), plan({ job: "m2" })],
    ["skipped-migration"],
  ],
  [
    "a dropped Job counts although no site is behind",
    [ship({ vat: "m1" }), dayPasses, plan({ job: "m2" })],
    ["skipped-migration"],
  ],
])("%s", async (_name, steps, refusals) => {
  const team = await play(steps);
  expect(team.refusals()).toEqual(refusals);
  expect(team.output.includes("error:")).toBe(refusals.length > 0);
});

test("a refusal names the site that has missed the Job, and no other", async () => {
  const late = [setOnline("s-3", false), ship({ job: "m1", from: "1.1.0" }), dayPasses];
  const { output } = await play([...late, plan({ job: "m2" })]);
  expect(output).toMatch(/drops the Job shop\/schema-m1 of 1\.1\.1, so s-3 would never run it/);
});

test("after a revert, the plan shows what changes at the sites, and what changes in Git", async () => {
  const { output } = await play([ship({ vat: "m1" }), command("revert"), plan({ vat: "first", timeout: "m2" })]);
  expect(output).toMatch(/pos has 1\.1\.0 at 4 of 4 sites.*"first" -> "m2"/s);
  expect(output).toMatch(/compared with 1\.1\.1, which Git names:.*\/data\/vat: "m1" -> "first"/s);
});

test("a version that waits does not claim to replace the run", async () => {
  const { output } = await playStaged([ship({ vat: "m1" }), plan({ motto: "m2" })]);
  expect(output).toContain("pos: not yet");
  expect(output).not.toContain("replaces the run pos-");
});

test("a rollback to a version that no site of the rollout has had does not claim to skip the waves", async () => {
  const unfinished = [setOnline("s-0", false), ship({ vat: "m1" }), ship({ motto: "m2" }, { message: REVERT })];
  const { output } = await playStaged([...unfinished, plan({ motto: "first" }, { message: REVERT })]);
  expect(output).toMatch(/ROLLBACK of pos 1\.1\.2 -> 1\.1\.1$/m);
  expect(output).not.toContain("which skips waves");
});

test("the plan of a rollback says so if the job is going to replace that version at once", async () => {
  const unreleased = [ship({ vat: "m1" }), dayPasses, merge({ vat: "m2" })];
  const { output } = await play([...unreleased, plan({}, { lines: { version: "1.1.0" } })]);
  expect(output).toMatch(/warning: .* roll back to 1\.1\.0, but .* the job then gives them 1\.1\.2/);
});

test("a person may start the newest of several versions that wait", async () => {
  const merges = ["m1", "m2", "m3", "m4", "m5", "m6"].map((vat) => ship({ motto: vat }));
  const team = await playStaged([...merges, plan({}, { lines: { version: "1.1.6" } })]);
  expect((await team.production()).waiting.length).toBeGreaterThan(3);
  expect(team.output).toContain("pos 1.1.1 -> 1.1.6");
});
