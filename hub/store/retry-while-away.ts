import { setTimeout } from "node:timers/promises";
import { AppError } from "../../shared/errors.ts";

const PAUSE_MS = 200;

/** Whether the error means that the store's server cannot be reached at the moment. */
export function isAway(error: unknown): boolean {
  return error instanceof AppError && error.code === "unreachable";
}

/** Repeats `attempt` for about `ms` while the server cannot be reached. */
export async function retryWhileAway<T>(ms: number, attempt: () => Promise<T>): Promise<T> {
  const start = performance.now();
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (!isAway(error) || performance.now() - start > ms) throw error;
    }
    await setTimeout(PAUSE_MS);
  }
}
