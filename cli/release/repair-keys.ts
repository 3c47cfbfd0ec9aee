import * as z from "zod/mini";
import { AppError } from "../../shared/errors.ts";
import { isAtLeast } from "../../shared/semver.ts";
import type { CliContext } from "../context.ts";
import { HubClient } from "../hub-client.ts";
import { ANSWER_MS } from "./old-agents.ts";

/** Older hubs and agents refuse a version that has the setting `repair`. */
const REPAIR_SINCE = "0.4.0";
const apiDocument = z.object({ info: z.object({ version: z.string() }) });

/** Returns the lines of a new bundle.yaml that say what the hub may ask of sites. */
export async function repairLines(context: CliContext): Promise<string> {
  const prefix = (await isRepairKnown(context)) ? "" : "# ";
  return `# Allows \`skerry site restart\` and \`skerry site suspend\`. Hub and agents must be ${REPAIR_SINCE} or newer.
${prefix}repair: { sites: {}, restart: true, suspendAtMost: 4h }
# Allows \`skerry site logs\` and "Logs" in the web UI. Leave it out if your logs contain secrets.
${prefix}logs: { sites: {} }
`;
}

/**
 * Returns false if the hub cannot be asked. A new bundle may go to any site, so every site's agent
 * must be new enough.
 */
async function isRepairKnown(context: CliContext): Promise<boolean> {
  const hub = new HubClient(context, {});
  const timer = setTimeout(() => void hub.close(), ANSWER_MS);
  try {
    if (!(await hub.isInUse())) return false;
    const { info } = await hub.get(apiDocument, "/api/v1/openapi.json");
    const agents = (await hub.sites()).sites
      .filter(({ condition }) => condition !== "retired")
      .map(({ agent }) => agent);
    return [info.version, ...agents].every((version) => isAtLeast(version ?? "", REPAIR_SINCE));
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return false;
  } finally {
    clearTimeout(timer);
    await hub.close();
  }
}
