import { AppError } from "../../shared/errors.ts";
import type { CliContext } from "../context.ts";
import { HubClient } from "../hub-client.ts";

/** Signing needs no hub, so a hub that is down must not delay it for long. */
export const ANSWER_MS = 5_000;

/** Returns false if the hub cannot be asked, because a new fleet has no hub yet. */
export async function askHub<T>(context: CliContext, ask: (hub: HubClient) => Promise<T>): Promise<T | false> {
  const hub = new HubClient(context, {});
  const timer = setTimeout(() => void hub.close(), ANSWER_MS);
  try {
    if (!(await hub.isInUse())) return false;
    return await ask(hub);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return false;
  } finally {
    clearTimeout(timer);
    await hub.close();
  }
}
