/**
 * Vitest first runs the quick tests of the folders as usual, which shows the mutants that each test
 * reaches. The last tests of this file then call these tests again, with the mutants switched on.
 */
import { globSync, readFileSync } from "node:fs";
import { registerHooks } from "node:module";
import { setImmediate } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { beforeEach, describe, expect, type RunnerTestCase, type RunnerTestSuite, TestRunner, test, vi } from "vitest";
import { instrument, type Mutant } from "./instrument.ts";
import { MutantSwitch } from "./mutant-switch.ts";

const FOLDERS = ["hub/rollout", "hub/assignments"];
const GOAL_PERCENT = 90;
const NO_TIMEOUT = 0;

const filters: string[] = JSON.parse(process.env["SKERRY_MUTANTS"] ?? "[]");
const sources = FOLDERS.map((folder) => `${folder}/**/*.ts`);
const mutants = instrumentOnImport(globSync(sources).toSorted()).filter(
  ({ file }) => filters.length === 0 || filters.some((filter) => file.includes(filter)),
);
if (mutants.length === 0) throw new Error(`no file with conditions in ${FOLDERS.join(" or ")} matches ${filters}`);

let current = new MutantSwitch();
Object.assign(globalThis, { mutate: (condition: number, value: unknown) => current.mutate(condition, value) });
const originals = new Map<RunnerTestCase, MutantSwitch>();

beforeEach(({ task }) => {
  current = new MutantSwitch();
  if (task.suite !== undefined) originals.set(task, current);
});

for (const file of globSync(FOLDERS.map((folder) => `test/${folder}/**/*.test.ts`)).toSorted()) {
  if (!/\.(?:story|long)\.test\.ts$/.test(file)) describe(`${file}`, () => import(pathToFileURL(file).href));
}

test.for(FOLDERS.filter((folder) => mutants.some(({ file }) => file.startsWith(folder))))(
  `the tests notice ${GOAL_PERCENT} percent of the mutants in %s`,
  { timeout: NO_TIMEOUT },
  async (folder, { skip }) => {
    const hasFailure = [...originals.keys()].some(({ result }) => result?.state === "fail");
    skip(hasFailure, "a test fails without any mutant");
    const own = mutants.filter(({ file }) => file.startsWith(folder));
    const survivors = await survivorsOf(own);
    for (const { file, line, result, condition } of survivors) {
      process.stdout.write(`${file}:${line}: always ${result}: ${condition}\n`);
    }
    const noticed = own.length - survivors.length;
    const percent = (100 * noticed) / own.length;
    process.stdout.write(`${folder}: ${noticed} of ${own.length} mutants were noticed (${percent.toFixed(1)} %)\n`);
    expect(percent).toBeGreaterThanOrEqual(GOAL_PERCENT);
  },
);

/** The files on disk stay as they are. */
function instrumentOnImport(files: readonly string[]): Mutant[] {
  const all: Mutant[] = [];
  const sources = new Map<string, string>();
  for (const file of files) {
    const instrumented = instrument(file, readFileSync(file, "utf8"), all.length);
    sources.set(pathToFileURL(file).href, instrumented.code);
    all.push(...instrumented.mutants);
  }
  registerHooks({
    load(url, context, next) {
      const source = sources.get(url);
      return source === undefined ? next(url, context) : { format: "module-typescript", shortCircuit: true, source };
    },
  });
  return all;
}

/** Gives each test, cheapest first, the mutants that it reaches and that are still unnoticed. */
async function survivorsOf(all: readonly Mutant[]): Promise<readonly Mutant[]> {
  let survivors = all;
  for (const [task, original] of [...originals].toSorted(([, a], [, b]) => a.evaluations - b.evaluations)) {
    const reached = survivors.map(({ id }) => id).filter((id) => original.reached.has(id));
    const noticed = await noticedBy(task, original, deal(reached, Math.ceil(reached.length / groupSize(original))));
    // Otherwise, a test that cannot be repeated would seem to notice every mutant.
    if (noticed.length > 0 && !(await passes(task, new MutantSwitch()))) {
      throw new Error(`"${task.fullName}" fails when it is repeated without a mutant`);
    }
    survivors = survivors.filter(({ id }) => !noticed.includes(id));
  }
  return survivors;
}

/**
 * Most trials pass, so a whole group is tried at once, and is halved if the test fails. A mutant
 * counts as noticed only if it fails the test alone.
 */
async function noticedBy(task: RunnerTestCase, original: MutantSwitch, groups: number[][]): Promise<number[]> {
  const noticed: number[] = [];
  for (const group of groups) {
    if (await passes(task, new MutantSwitch({ mutants: group, original }))) continue;
    noticed.push(...(group.length === 1 ? group : await noticedBy(task, original, deal(group, 2))));
  }
  return noticed;
}

/** A small test, or a run for a few files, is quick enough to try each mutant alone. */
function groupSize({ evaluations }: MutantSwitch): number {
  return filters.length > 0 || evaluations < 1_000 ? 1 : 16;
}

/** Puts neighbouring mutants into different groups, because one of them could hide the other. */
function deal(ids: readonly number[], groups: number): number[][] {
  return [...Map.groupBy(ids, (_, index) => index % groups).values()];
}

async function passes(task: RunnerTestCase, mutantSwitch: MutantSwitch): Promise<boolean> {
  current = mutantSwitch;
  const errors: unknown[] = [];
  const collect = (error: unknown) => void errors.push(error);
  process.on("unhandledRejection", collect);
  await runWithHooks(task, suitesOf(task)).catch(collect);
  await setImmediate();
  process.off("unhandledRejection", collect);
  vi.restoreAllMocks();
  return errors.length === 0;
}

/** Lists the `describe` blocks around a test, outermost first. */
function suitesOf({ suite }: RunnerTestCase | RunnerTestSuite): RunnerTestSuite[] {
  return suite === undefined ? [] : [...suitesOf(suite), suite];
}

async function runWithHooks(task: RunnerTestCase, [suite, ...inner]: readonly RunnerTestSuite[]): Promise<void> {
  if (suite === undefined) return TestRunner.getTestFn(task)();
  const hooks = TestRunner.getSuiteHooks(suite);
  try {
    for (const hook of hooks.beforeEach) await hook(task.context, suite);
    await runWithHooks(task, inner);
  } finally {
    for (const hook of hooks.afterEach) await hook(task.context, suite);
  }
}
