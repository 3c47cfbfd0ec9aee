import { setTimeout as sleep } from "node:timers/promises";

/** Far more than a busy machine needs. Only a failing test waits that long. */
export const PATIENCE_MS = 120_000;

export interface Patience {
  withinMs?: number;
  /** Make it longer for a check that starts a program. */
  everyMs?: number;
}

/** Repeats a check until it no longer throws. In the end it throws the last error. */
export async function waitFor<T>(check: () => T | Promise<T>, patience: Patience = {}): Promise<T> {
  let last: unknown;
  const passes = async () => {
    try {
      return { value: await check() };
    } catch (error) {
      last = error;
      return null;
    }
  };
  return (await waitUntil(passes, "", patience).catch(() => Promise.reject(last))).value;
}

type Found<T> = T | null | undefined | false;

/** Repeats `look` until it returns true or a value. An error ends the wait at once. */
export async function waitUntil<T>(
  look: () => Found<T> | Promise<Found<T>>,
  what: string | (() => string) = String(look),
  { withinMs = PATIENCE_MS, everyMs = 20 }: Patience = {},
): Promise<T> {
  for (const end = performance.now() + withinMs; ; await sleep(everyMs)) {
    const found = await look();
    if (found !== null && found !== undefined && found !== false) return found;
    if (performance.now() > end)
      throw new Error(`not within ${withinMs / 1000} s: ${typeof what === "string" ? what : what()}`);
  }
}
