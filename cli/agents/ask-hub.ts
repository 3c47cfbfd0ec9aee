import * as z from "zod/mini";
import { AppError } from "../../shared/errors.ts";
import { isAtLeast } from "../../shared/semver.ts";
import type { CliContext } from "../context.ts";
import { HubClient } from "../hub-client.ts";
import { ANSWER_MS } from "./old-agents.ts";

const apiDocument = z.object({ info: z.object({ version: z.string() }) });

/** Returns false if the hub cannot be asked, because a new fleet has no hub yet. */
export function isHubOlderThan(context: CliContext, release: string): Promise<boolean> {
  return askHub(context, async (_hub, hubVersion) => !isAtLeast(hubVersion, release));
}

/** Gives `ask` the hub and its version. Returns false if the hub cannot be asked. */
export async function askHub<T>(
  context: CliContext,
  ask: (hub: HubClient, version: string) => Promise<T>,
): Promise<T | false> {
  const hub = new HubClient(context, {});
  const timer = setTimeout(() => void hub.close(), ANSWER_MS);
  try {
    if (!(await hub.isInUse())) return false;
    const { info } = await hub.get(apiDocument, "/api/v1/openapi.json");
    return await ask(hub, info.version);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return false;
  } finally {
    clearTimeout(timer);
    await hub.close();
  }
}
