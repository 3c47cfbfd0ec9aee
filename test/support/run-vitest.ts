import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { enableCompileCache } from "node:module";
import { join } from "node:path";
import type { Plugin } from "vitest/config";
import type { CoverageOptions, TestCase, Vitest } from "vitest/node";
import { isolateGit } from "./isolate-git.ts";
import type { Selection } from "./suite-args.ts";
import { progressReporter } from "./suite-progress.ts";

export interface Counts {
  passed: number;
  failed: number;
  skipped: number;
}

const ROOT = join(import.meta.dirname, "../..");

/** Runs the tests of a configuration. No projects means all. */
export async function runVitest(config: string, selection: Selection, projects: string[] = []): Promise<Counts> {
  isolateGit();
  // The workers, and the programs that tests start, share compiled code through this folder.
  const { directory } = enableCompileCache();
  if (directory !== undefined) process.env["NODE_COMPILE_CACHE"] ??= directory;
  // Runners that need only `closeWith` should not load vitest.
  const { startVitest } = await import("vitest/node");
  const { filters, name, watch = false, skipsLong = false } = selection;
  const options = {
    config,
    project: projects,
    watch,
    // Many tests start the built programs, so their imports do not show which sources they depend
    // on.
    forceRerunTriggers: [join(ROOT, "{agent,cli,hub,shared}/**")],
    ...(selection.coverage && { coverage: coverageOptions(filters) }),
    ...(skipsLong && { testNamePattern: /^(?!.*@long)/s }),
    ...(name !== undefined && { testNamePattern: name, hideSkippedTests: true }),
  };
  const vitest = await startVitest([...filters], options, { plugins: [progress()] });
  if (watch) await rebuildUntilClosed(vitest);
  const counts = countsOf(vitest, name);
  await vitest.close();
  return counts;
}

/** If the filters also name folders of the source, the report has only those. */
function coverageOptions(filters: readonly string[]): CoverageOptions {
  const named = filters.map((filter) => filter.replaceAll(/^test\/|\/$/g, ""));
  const areFolders = named.length > 0 && named.every((folder) => existsSync(join(ROOT, folder)));
  const folders = areFolders ? named : ["agent", "cli", "hub", "shared"];
  return {
    enabled: true,
    include: folders.map((folder) => `${folder}/**/*.ts`),
    reporter: [["text", { skipFull: true, maxCols: 140 }], "html"],
    reportOnFailure: true,
  };
}

/** The option `reporters` would replace those of the suite, so a plugin adds this one. */
function progress(): Plugin {
  const reporter = progressReporter((line) => process.stdout.write(`${line}\n`));
  return {
    name: "progress",
    configureVitest({ vitest: { config } }) {
      if (!config.reporters.includes(reporter)) config.reporters.push(reporter);
    },
  };
}

function rebuildUntilClosed(vitest: Vitest): Promise<void> {
  vitest.onTestsRerun(() => void spawnSync(process.execPath, ["build.ts"], { cwd: ROOT, stdio: "inherit" }));
  return new Promise((resolve) => vitest.onClose(resolve));
}

/**
 * Prints why tests were skipped. A file that does not load, a failed setup and an error outside of
 * a test each count as a failure.
 */
function countsOf(vitest: Vitest, name: RegExp | undefined): Counts {
  const modules = vitest.state.getTestModules();
  const tests = modules
    .flatMap((module) => [...module.children.allTests()])
    .filter((test) => test.result().state !== "skipped" || (name?.test(test.fullName) ?? true));
  const having = (...states: string[]): TestCase[] => tests.filter((test) => states.includes(test.result().state));
  for (const [reason, { length }] of Map.groupBy(having("skipped"), whySkipped)) {
    process.stdout.write(`skipped ${length} ${length === 1 ? "test" : "tests"}: ${reason}\n`);
  }
  const suites = modules.flatMap((module) => [module, ...module.children.allSuites()]);
  const broken = suites.flatMap((suite) => suite.errors()).length + vitest.state.getUnhandledErrors().length;
  return {
    passed: having("passed").length,
    failed: having("failed", "pending").length + broken,
    skipped: having("skipped").length,
  };
}

function whySkipped(test: TestCase): string {
  const result = test.result();
  const note = result.state === "skipped" ? result.note : undefined;
  const reason = note ?? test.meta().skipReason;
  if (reason !== undefined) return reason;
  if (!test.module.ok()) return "another step of their file has failed";
  if (test.fullName.includes("@long")) return "slow tests of rare cases run only with --long";
  return "a program that they need is missing or not enabled here, see docs/develop/testing.md";
}

/** Prints the counts and sets the exit code. A run without tests has failed. */
export function closeWith(counts: Counts): void {
  if (counts.passed + counts.failed === 0) process.stderr.write("no test ran\n");
  process.stdout.write(`${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped\n`);
  process.exitCode = counts.failed > 0 || counts.passed === 0 ? 1 : 0;
}
