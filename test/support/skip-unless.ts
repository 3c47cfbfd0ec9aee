import type { TestOptions } from "vitest";

declare module "vitest" {
  interface TaskMeta {
    skipReason?: string;
  }
}

/**
 * The options of a test or a group of tests that this machine may be unable to run. The runner
 * prints the reason, which should say what to install or set.
 */
export function skipUnless(canRun: boolean, reason: string): TestOptions {
  return canRun ? {} : { skip: true, meta: { skipReason: reason } };
}
