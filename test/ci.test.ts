import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { skipUnless } from "./support/skip-unless.ts";

const ROOT = join(import.meta.dirname, "..");
const textOf = (file: string): string => readFileSync(join(ROOT, file), "utf8");

/** The scripts run on Debian. The bash 3.2 of macOS has no associative arrays. */
const NEEDS_LINUX = skipUnless(process.platform === "linux", "the scripts in .ci need Linux");
const { jobs } = parse(textOf(".github/workflows/test.yml"));

function legsOf(script: string, list: "legs" | "default" = "legs"): string[] {
  const help = execFileSync(join(ROOT, ".ci", script), ["--help"], { encoding: "utf8" });
  return new RegExp(`^${list}: (.*)$`, "m").exec(help)?.[1]?.split(" ") ?? [];
}

/** `slow` ends only after the output has named the failure of `broken`, which runs next to it. */
const SCRIPT = `
  set -euo pipefail
  exec &> >(tee output)
  source "$0"
  leg broken "echo the reason; false" "echo the next command"
  leg later "true"
  leg slow "until grep -q 'FAILED broke[n]' output; do sleep 0.1; done"
  choose "$@"
  side_by_side "broken later" slow
  summary`;

function runLegs(...legs: string[]): { status: number | null; stdout: string } {
  const cwd = mkdtempSync(join(tmpdir(), "skerry-legs-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  return spawnSync("bash", ["-c", SCRIPT, join(ROOT, ".ci/legs.sh"), ...legs], { cwd, encoding: "utf8" });
}

test(
  "a failed leg is reported while others still run, and stops neither them nor its own next command",
  NEEDS_LINUX,
  () => {
    const { status, stdout } = runLegs();
    expect(stdout).toContain("[broken] the next command\n");
    expect(stdout).toMatch(/\[broken\] the reason\n\n== FAILED broken: .*\n== passed later: .*\n== passed slow: /);
    expect(status).toBe(1);
  },
);

test("only the named legs run", NEEDS_LINUX, () => {
  const { status, stdout } = runLegs("later");
  expect([status, stdout.match(/(?<=== started )\w+/g)]).toEqual([0, ["later"]]);
});

test("a name that is no leg runs nothing, and lists the legs", NEEDS_LINUX, () => {
  const { status, stdout } = runLegs("later", "slw");
  expect(stdout).toMatch(/^There is no leg slw\.\nusage: .*\nlegs: broken later slow\n$/);
  expect(status).toBe(2);
});

function legsByName(): string[] {
  const defaults = legsOf("run", "default");
  return legsOf("run").filter((leg) => !defaults.includes(leg));
}

test("the table in CONTRIBUTING.md has each leg that `.ci/run` does not run by default", NEEDS_LINUX, () => {
  const cells = textOf("CONTRIBUTING.md").match(/(?<=^\|.*\| )`.*`(?= \|$)/gm) ?? [];
  expect(cells.flatMap((cell) => cell.match(/[\w-]+/g) ?? []).toSorted()).toEqual(legsByName().toSorted());
});

test("a pull request gets a job for the default legs of `.ci/run`, and one for each other leg", NEEDS_LINUX, () => {
  expect(jobs.run.strategy.matrix.leg).toEqual(["", ...legsByName()]);
});

test("each journey exists, because a runner ignores a filter that matches no file", () => {
  const journeys = textOf(".ci/run").match(/test\/\S+\.test\.ts/g) ?? [];
  expect(journeys.length).toBeGreaterThan(15);
  expect(journeys.filter((file) => !existsSync(join(ROOT, file)))).toEqual([]);
});

test("the workflow has a job for each leg of `.ci/release`", NEEDS_LINUX, () => {
  expect(jobs.release.strategy.matrix.leg).toEqual(legsOf("release"));
});

test("a release does not wait for the jobs on macOS and Windows", () => {
  const others = Object.values<Record<string, string>>(jobs).filter((job) => !job["runs-on"]?.startsWith("ubuntu"));
  expect(others.map((job) => job["if"])).toEqual(["${{ !inputs.release }}", "${{ !inputs.release }}"]);
  expect(parse(textOf(".github/workflows/release.yml")).jobs.test.with).toEqual({ release: true });
});
