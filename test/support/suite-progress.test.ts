import { expect, onTestFinished, test, vi } from "vitest";
import type { TestCase, TestModule, TestSpecification } from "vitest/node";
import { progressReporter } from "./suite-progress.ts";

function file(relativeModuleId: string, duration: number): TestModule {
  return { relativeModuleId, diagnostic: () => ({ collectDuration: 1000, duration }) } as TestModule;
}

test("a suite names a failure at once, and the file that it waits for, and ends with its slowest files", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const lines: string[] = [];
  const reporter = progressReporter((line) => lines.push(line));
  const [till, scale] = [file("till.test.ts", 2000), file("scale.test.ts", 29_000)];
  reporter.onTestRunStart?.([{}, {}] as TestSpecification[]);
  for (const each of [till, scale]) reporter.onTestModuleQueued?.(each);
  for (const errors of [undefined, [{ message: "no paper" }]]) {
    const test = { module: till, fullName: "prints", result: () => ({ errors }) };
    reporter.onTestCaseResult?.(test as unknown as TestCase);
  }
  reporter.onTestModuleEnd?.(till);
  vi.advanceTimersByTime(30_000);
  reporter.onTestRunEnd?.([till, scale], [], "passed");
  vi.advanceTimersByTime(60_000);
  expect(lines).toEqual([
    "failed: till.test.ts > prints: no paper",
    "1 of 2 files and 2 tests are done; scale.test.ts is running",
    "These files took the longest:",
    "    30 s  scale.test.ts",
    "     3 s  till.test.ts",
  ]);
});
