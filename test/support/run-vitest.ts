import type { Vitest } from "vitest/node";

export interface Counts {
  passed: number;
  failed: number;
  skipped: number;
}

const NO_NOTE = "something that it needs is missing or not enabled here, see docs/develop/testing.md";

/** Runs the tests of a configuration. Filters are parts of paths. No projects means all. */
export async function runVitest(config: string, filters: readonly string[], projects: string[] = []): Promise<Counts> {
  // Runners that need only `closeWith` should not load vitest.
  const { startVitest } = await import("vitest/node");
  const vitest = await startVitest([...filters], { config, watch: false, project: projects });
  const counts = countsOf(vitest);
  await vitest.close();
  return counts;
}

/**
 * Prints why tests were skipped. A file that does not load, a failed setup and an error outside of
 * a test each count as a failure.
 */
function countsOf(vitest: Vitest): Counts {
  const modules = vitest.state.getTestModules();
  const results = modules
    .flatMap((module) => [...module.children.allTests()])
    .map((test) => {
      const result = test.result();
      const note = result.state === "skipped" ? (result.note ?? NO_NOTE) : "";
      if (note !== "") process.stdout.write(`skipped: ${test.fullName}: ${note}\n`);
      return result.state;
    });
  const suites = modules.flatMap((module) => [module, ...module.children.allSuites()]);
  const broken = suites.flatMap((suite) => suite.errors()).length + vitest.state.getUnhandledErrors().length;
  return {
    passed: results.filter((state) => state === "passed").length,
    failed: results.filter((state) => state === "failed" || state === "pending").length + broken,
    skipped: results.filter((state) => state === "skipped").length,
  };
}

/** Prints the counts and sets the exit code. A run without tests has failed. */
export function closeWith(counts: Counts): void {
  if (counts.passed + counts.failed === 0) process.stderr.write("no test ran\n");
  process.stdout.write(`${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped\n`);
  process.exitCode = counts.failed > 0 || counts.passed === 0 ? 1 : 0;
}
