import type { ActionRun } from "../../shared/contract/messages/action-run.ts";

export const RUNNING: Partial<ActionRun> = { state: "running", exitCode: null, message: "is running", lines: [] };
export const NO_PAPER: Partial<ActionRun> = {
  state: "failed",
  exitCode: 3,
  message: "failed with exit code 3",
  lines: ["no paper"],
};

/** Returns a site's answer about a run of `printer-test`, which by default has succeeded. */
export function runAnswer(changes: Partial<ActionRun> = {}): { words: string; run: ActionRun } {
  const run: ActionRun = {
    id: "a",
    bundle: "pos",
    version: "1.0.0",
    action: "printer-test",
    parameters: {},
    startedAt: "2026-11-21T08:00:00Z",
    state: "succeeded",
    exitCode: 0,
    message: "succeeded with exit code 0",
    notes: [],
    lines: ["printed"],
    ...changes,
  };
  return { words: `${run.action} ${run.message}`, run };
}
