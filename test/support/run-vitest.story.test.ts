import { spawnSync } from "node:child_process";
import { globSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";

const TESTS = join(import.meta.dirname, "..");
const folder = mkdtempSync(join(tmpdir(), "skerry-suite-"));
afterAll(() => rmSync(folder, { recursive: true }));

writeFileSync(join(folder, "vitest.config.mjs"), "export default { test: { globals: true } };");
writeFileSync(
  join(folder, "run.mjs"),
  `import { closeWith, runVitest } from "${TESTS}/support/run-vitest.ts";
  import { parseSuiteArgs } from "${TESTS}/support/suite-args.ts";
  closeWith(await runVitest("vitest.config.mjs", { ...parseSuiteArgs({}).selection, skipsLong: true }));`,
);
writeFileSync(
  join(folder, "till.test.mjs"),
  `import { skipUnless } from "${TESTS}/support/skip-unless.ts";
  test("adds (with tax)", () => {});
  test("subtracts", () => {});
  describe("the printer", skipUnless(false, "there is no printer"), () => {
    test("prints", () => {});
    test("cuts", () => {});
  });
  test("prints a copy", ({ skip }) => skip("there is no printer"));
  test("weighs", skipUnless(false, "there is no scale"), () => {});
  test("counts all coins @long", () => {});`,
);

const run = (...args: string[]) => spawnSync(process.execPath, args, { cwd: folder, encoding: "utf8" });

test("a run ends with its slowest files, and one line for each reason of skipping", () => {
  expect(run("run.mjs").stdout.trimEnd().split("\n").slice(-6)).toEqual([
    "These files took the longest:",
    expect.stringMatching(/^ +\d+ s {2}till\.test\.mjs$/),
    "skipped 3 tests: there is no printer",
    "skipped 1 test: there is no scale",
    "skipped 1 test: slow tests of rare cases run only with --long",
    "2 passed, 0 failed, 5 skipped",
  ]);
});

test("`-t` takes a name as it was printed, and the other tests do not count as skipped", () => {
  expect(run("run.mjs", "-t", "adds (with tax)").stdout).toMatch(/\n1 passed, 0 failed, 0 skipped\n$/);
});

test("`-t` finds a long test, too", () => {
  expect(run("run.mjs", "-t", "coins").stdout).toMatch(/\n1 passed, 0 failed, 0 skipped\n$/);
});

test.each(globSync("{,*/}vitest.config.ts", { cwd: TESTS }).filter((config) => !config.startsWith("mutants/")))(
  "the runner of %s knows `-t` and `--watch`, and answers a mistake with its options",
  (config) => {
    const { status, stderr } = run(join(TESTS, config, "../run.ts"), "-t", "name", "--watch", "--wtach");
    expect(stderr).toMatch(/^Unknown option '--wtach'\nOptions: .*--name VALUE, --watch\n/);
    expect(status).toBe(2);
  },
);
