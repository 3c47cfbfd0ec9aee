import { SINCE, supports } from "../../shared/features.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { CliContext } from "../context.ts";
import { askHub } from "./ask-hub.ts";

const LISTED_SITES = 10;

/** Returns the lines of a new bundle.yaml that say what the hub may ask of sites. */
export async function repairLines(context: CliContext): Promise<string> {
  const obstacle = await findObstacle(context);
  const prefix = obstacle === null ? "" : "# ";
  if (obstacle)
    context.printNotes("left out", [
      `\`logs\` and \`repair\` are comments in the new bundle.yaml, because ${obstacle}. To allow logs and repairs, remove their \`#\` once the hub and all agents are ${SINCE.repair} or newer.`,
    ]);
  return `# Allows \`skerry site restart\` and \`skerry site suspend\`. Hub and agents must be ${SINCE.repair} or newer.
${prefix}repair: { sites: {}, restart: true, suspendAtMost: 4h }
# Allows \`skerry site logs\` and "Logs" in the web UI. Leave it out if your logs contain secrets.
${prefix}logs: { sites: {} }
`;
}

/**
 * Says who might refuse the settings, or returns null. Returns false if the hub cannot be asked. A
 * new bundle may go to any site, so every known agent must be new enough. A site that has never
 * connected will install a current one.
 */
function findObstacle(context: CliContext): Promise<string | null | false> {
  return askHub(context, async (hub, hubVersion) => {
    if (!supports(hubVersion, "repair")) return `the hub has version ${hubVersion}`;
    const old = (await hub.sites()).sites
      .filter(({ condition, agent }) => condition !== "retired" && agent !== null && !supports(agent, "repair"))
      .map(({ id }) => id);
    return old.length === 0 ? null : `these sites have an older agent: ${listFirst(old, LISTED_SITES)}`;
  });
}
