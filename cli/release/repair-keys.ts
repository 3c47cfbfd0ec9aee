import { isAtLeast } from "../../shared/semver.ts";
import type { CliContext } from "../context.ts";
import { askHub } from "./ask-hub.ts";

/** Older hubs and agents refuse a version that has the setting `repair`. */
const REPAIR_SINCE = "0.4.0";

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
function isRepairKnown(context: CliContext): Promise<boolean> {
  return askHub(context, async (hub, hubVersion) => {
    const agents = (await hub.sites()).sites
      .filter(({ condition }) => condition !== "retired")
      .map(({ agent }) => agent);
    return [hubVersion, ...agents].every((version) => isAtLeast(version ?? "", REPAIR_SINCE));
  });
}
