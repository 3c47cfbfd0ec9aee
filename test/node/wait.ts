import { waitFor } from "../support/wait.ts";

/** Only a failing test waits that long. The kubelet's longest backoff is 5 minutes. */
const PATIENCE_MS = 400_000;

/** Repeats a check once a second until it no longer throws. In the end it throws the last error. */
export async function eventually<T>(check: () => T | Promise<T>, withinMs: number = PATIENCE_MS): Promise<T> {
  return await waitFor(check, { withinMs, everyMs: 1_000 });
}
