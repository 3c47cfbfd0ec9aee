import type { SiteView } from "../../shared/contract/api/fleet.ts";
import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { AppError } from "../../shared/errors.ts";
import { listFirst } from "../../shared/list-first.ts";
import { isAtLeast } from "../../shared/semver.ts";
import type { CliContext } from "../context.ts";
import { withoutUnreadable } from "../error-details.ts";
import { listBundles, readHistory } from "../git/bundle-history.ts";
import type { Repository } from "../git/repository.ts";
import { HubClient } from "../hub-client.ts";
import { ANSWER_MS } from "./ask-hub.ts";
import { type SiteAgent, siteAgents } from "./site-agents.ts";

const LISTED_SITES = 20;
const REFUSAL = "they refuse this version and keep what they run";

interface AgentNeed {
  /** This is the oldest agent version that is new enough. */
  needed: string;
  isConcerned(site: { id: string }): boolean | Promise<boolean>;
}

/** Names the sites whose agent is older than the `minAgent` of a version. */
export function warnOfOldAgents(context: CliContext, need: AgentNeed): Promise<void> {
  const which = `with an agent before ${need.needed} (${REFUSAL})`;
  return warnWithHub(context, which, async (hub) => oldAgentWarnings(await siteAgents(hub), need));
}

/** Names the sites that run, or are to run, a version that this agent cannot render. */
export async function warnOfNewerBundles(
  context: CliContext,
  repository: Repository,
  { agent, isConcerned }: { agent: string } & Pick<AgentNeed, "isConcerned">,
): Promise<void> {
  const newer: BundleManifest[] = [];
  for (const bundle of await listBundles(repository)) {
    const versions = await withoutUnreadable(
      context,
      bundle,
      async () => (await readHistory(repository, bundle)).versions,
    );
    const manifests = versions.map(({ manifest }) => manifest);
    newer.push(...manifests.filter(({ minAgent }) => minAgent !== undefined && !isAtLeast(agent, minAgent)));
  }
  if (newer.length === 0) return;
  await warnOfSites(context, `that need an agent newer than ${agent}`, async (sites) => {
    const warnings: string[] = [];
    for (const { name, version, minAgent } of newer) {
      const ids: string[] = [];
      for (const site of sites) {
        const item = site.bundles.find(({ bundle }) => bundle === name);
        if ([item?.version, item?.wanted?.version].includes(version) && (await isConcerned(site))) ids.push(site.id);
      }
      if (ids.length === 0) continue;
      warnings.push(
        `${name} ${version} needs agent ${minAgent} or newer, so agent ${agent} cannot run these sites: ${listFirst(ids, LISTED_SITES)}. ` +
          `Their present agents do not hand over to it. First roll out a version of ${name} that agent ${agent} can render.`,
      );
    }
    return warnings;
  });
}

/**
 * Only the hub knows the sites, so without the hub the warning says that they cannot be named.
 * `which` follows the words "the sites" in that warning.
 */
export function warnOfSites(
  context: CliContext,
  which: string,
  warningsOf: (sites: readonly SiteView[]) => Promise<string[]>,
): Promise<void> {
  return warnWithHub(context, which, async (hub) =>
    warningsOf((await hub.sites()).sites.filter(({ state }) => state !== "retired")),
  );
}

async function warnWithHub(
  context: CliContext,
  which: string,
  ask: (hub: HubClient) => Promise<string[]>,
): Promise<void> {
  const hub = new HubClient(context, {});
  const timer = setTimeout(() => void hub.close(), ANSWER_MS);
  try {
    // A machine that only signs may be unable to reach the hub.
    if (!(await hub.isInUse())) throw new AppError("usage", "run `skerry login`, or set SKERRY_HUB");
    context.printNotes("warning", await ask(hub));
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    context.printNotes("warning", [`cannot name the sites ${which}: ${error.message}`]);
  } finally {
    clearTimeout(timer);
    await hub.close();
  }
}

async function oldAgentWarnings(sites: readonly SiteAgent[], need: AgentNeed): Promise<string[]> {
  const { needed, isConcerned } = need;
  const old: SiteAgent[] = [];
  for (const site of sites) {
    const isOld = site.agent !== null && !isAtLeast(site.agent, needed);
    if (isOld && (await isConcerned(site))) old.push(site);
  }
  if (old.length === 0) return [];
  const names = listFirst(
    old.map(({ id, agent }) => `${id} (${agent})`),
    LISTED_SITES,
  );
  return [`these sites have an agent before ${needed}, so ${REFUSAL}: ${names}; upgrade their agents`];
}
