import { vi } from "vitest";

/** Far more than a busy machine needs. Only a failing test waits that long. */
export const PATIENCE_MS = 120_000;
const PATIENCE = { timeout: PATIENCE_MS, interval: 20 };

/** Waits until a check no longer throws. */
export async function waitFor<T>(check: () => T | Promise<T>): Promise<T> {
  return await vi.waitFor(check, PATIENCE);
}

/** Waits until a condition is true. */
export async function waitUntil(condition: () => boolean | Promise<boolean>): Promise<void> {
  await vi.waitUntil(condition, PATIENCE);
}
