import { setTimeout as pause } from "node:timers/promises";
import { AppError } from "../../shared/errors.ts";
import type { CliContext } from "../context.ts";
import type { HubClient } from "../hub-client.ts";

const RETRY_MS = 2_000;
/** If a hub has never answered, its address may be wrong, and a pipeline must not wait for ever. */
const FIRST_ANSWER_MS = 5 * 60_000;

/**
 * Repeats `read` while the hub restarts, or while a standby takes over. Returns `no answer` if the
 * hub is still away at `end`, which is a time of `performance.now()`.
 */
export async function outlastHub<T>(
  context: Pick<CliContext, "printNotes">,
  hub: Pick<HubClient, "reconnect" | "hasAnswered">,
  read: () => Promise<T>,
  end: number = Number.POSITIVE_INFINITY,
): Promise<{ kind: "answer"; value: T } | { kind: "no answer" }> {
  const began = performance.now();
  for (let attempt = 1; ; attempt += 1) {
    try {
      return { kind: "answer", value: await read() };
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== "unreachable") throw error;
      if (!hub.hasAnswered && performance.now() - began >= FIRST_ANSWER_MS) throw error;
      const where = error.where === undefined ? "" : ` (${error.where})`;
      if (attempt === 1) context.printNotes("waiting", [`${error.message}${where}. The command keeps trying`]);
    }
    const remaining = end - performance.now();
    if (remaining <= 0) return { kind: "no answer" };
    await pause(Math.min(RETRY_MS, remaining));
    await hub.reconnect();
  }
}
