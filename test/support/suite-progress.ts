/** This file tells a person that a suite is moving, and where its time went. */
import type { Reporter, TestModule } from "vitest/node";

const PROGRESS_INTERVAL_MS = 20_000;
const SLOWEST_FILES = 5;

/** Prints whole lines, because a pipe or the log of a CI job cannot redraw one. */
export function progressReporter(print: (line: string) => void): Reporter {
  const running = new Set<string>();
  let done = { files: 0, tests: 0 };
  let timer: NodeJS.Timeout | undefined;
  return {
    onTestRunStart({ length }) {
      done = { files: 0, tests: 0 };
      timer = setInterval(() => {
        const [oldest] = running;
        const waiting = oldest === undefined ? "" : `; ${oldest} is running`;
        print(`${done.files} of ${length} files and ${done.tests} tests are done${waiting}`);
      }, PROGRESS_INTERVAL_MS).unref();
    },
    onTestModuleQueued({ relativeModuleId }) {
      running.add(relativeModuleId);
    },
    onTestCaseResult(test) {
      done.tests += 1;
      // The whole report comes only at the end, which may be half an hour away.
      const [error] = test.result().errors ?? [];
      if (error !== undefined) print(`failed: ${test.module.relativeModuleId} > ${test.fullName}: ${error.message}`);
    },
    onTestModuleEnd({ relativeModuleId }) {
      running.delete(relativeModuleId);
      done.files += 1;
    },
    onTestRunEnd(modules) {
      clearInterval(timer);
      for (const line of slowestFiles(modules)) print(line);
    },
  };
}

function slowestFiles(modules: readonly TestModule[]): string[] {
  const lines = modules
    .toSorted((a, b) => secondsOf(b) - secondsOf(a))
    .slice(0, SLOWEST_FILES)
    .map((module) => `${secondsOf(module).toFixed(0).padStart(6)} s  ${module.relativeModuleId}`);
  return lines.length === 0 ? [] : ["These files took the longest:", ...lines];
}

function secondsOf(module: TestModule): number {
  const { collectDuration, duration } = module.diagnostic();
  return (collectDuration + duration) / 1000;
}
