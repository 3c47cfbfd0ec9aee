import type { SiteView } from "../../hub/common/contract/fleet.ts";
import { AppError } from "../../shared/errors.ts";
import { listFirst } from "../../shared/list-first.ts";
import { isAtLeast } from "../../shared/semver.ts";
import type { CliContext } from "../context.ts";
import { HubClient } from "../hub-client.ts";

/** Signing needs no hub, so a hub that is down must not delay it for long. */
export const ANSWER_MS = 5_000;
const LISTED_SITES = 20;

export interface AgentNeed {
  /** This is the oldest agent version that is new enough. */
  needed: string;
  isConcerned(site: SiteView): boolean | Promise<boolean>;
  /** Says what happens at sites with an older agent, as in `they keep their present version`. */
  effect: string;
}

/**
 * Names the sites whose agent is too old. Only the hub knows them, so without the hub the warning
 * says that they cannot be named.
 */
export async function warnOfOldAgents(context: CliContext, need: AgentNeed): Promise<void> {
  const hub = new HubClient(context, {});
  const timer = setTimeout(() => void hub.close(), ANSWER_MS);
  try {
    // A machine that only signs may be unable to reach the hub.
    if (!(await hub.isInUse())) throw new AppError("usage", "run `skerry login`, or set SKERRY_HUB");
    context.printNotes("warning", await oldAgentWarnings((await hub.sites()).sites, need));
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    const { needed, effect } = need;
    context.printNotes("warning", [
      `cannot name the sites with an agent before ${needed} (${effect}): ${error.message}`,
    ]);
  } finally {
    clearTimeout(timer);
    await hub.close();
  }
}

async function oldAgentWarnings(sites: readonly SiteView[], need: AgentNeed): Promise<string[]> {
  const { needed, isConcerned, effect } = need;
  const old: SiteView[] = [];
  for (const site of sites) {
    const isOld = site.condition !== "retired" && site.agent !== null && !isAtLeast(site.agent, needed);
    if (isOld && (await isConcerned(site))) old.push(site);
  }
  if (old.length === 0) return [];
  const names = listFirst(
    old.map(({ id, agent }) => `${id} (${agent})`),
    LISTED_SITES,
  );
  return [`these sites have an agent before ${needed}, so ${effect}: ${names}; upgrade their agents`];
}
