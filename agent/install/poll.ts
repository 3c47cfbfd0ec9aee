import type { Clock } from "../../shared/ports.ts";
import { sleep } from "../../shared/process/sleep.ts";

const POLL_MS = 500;

/** Repeats a check until it returns true. Returns false after a timeout. */
export async function pollUntil(clock: Clock, withinMs: number, isDone: () => Promise<boolean>): Promise<boolean> {
  const end = clock.monotonic() + withinMs;
  while (!(await isDone())) {
    if (clock.monotonic() >= end) return false;
    await pause(clock);
  }
  return true;
}

export function pause(clock: Clock): Promise<void> {
  return sleep(clock, POLL_MS);
}
