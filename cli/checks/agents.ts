/** This file checks that the agents of the sites are new enough for what they get. */

import { isOlderRelease } from "../../shared/contract/api/releases.ts";
import { OLDEST_AGENT, SAFE_TAKEOVER } from "../../shared/features.ts";
import { agentVersionOf, isAgentDeployment } from "../../shared/kubernetes/agent-deployment.ts";
import { refOf } from "../../shared/kubernetes/kube-object.ts";
import { isAtLeast } from "../../shared/semver.ts";
import type { SiteAgent } from "../agents/site-agents.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import type { CheckFacts } from "./check-facts.ts";
import { type Findings } from "./findings.ts";
import { isNewToRollouts, listSites, selectedSites } from "./selected-sites.ts";
import { contentOf } from "./site-content.ts";
import type { CheckedRollout, VersionToCheck } from "./version-to-check.ts";

/** Returns true if a check of this file needs the hub's list of agents. */
export function needsAgents(version: VersionToCheck): boolean {
  return isNewToRollouts(version) && (neededAgent(version) !== null || firstRollouts(version).length > 0);
}

/** Returns the version of the agent that a bundle installs, or null for any other bundle. */
export function agentIn(version: BundleVersion): string | null {
  const deployment = contentOf(version, {}).objects.values().map(refOf).find(isAgentDeployment);
  return deployment === undefined ? null : agentVersionOf(deployment.name);
}

/** The hub serves no agent that is older than `OLDEST_AGENT`. */
function neededAgent({ after }: VersionToCheck): string | null {
  const { minAgent } = after.manifest;
  return minAgent === undefined || isAtLeast(OLDEST_AGENT, minAgent) ? null : minAgent;
}

function firstRollouts({ after: { manifest }, rollouts }: VersionToCheck): CheckedRollout[] {
  return manifest.name === "agent" || manifest.remove === true ? [] : rollouts.filter(({ before }) => before === null);
}

function agentsBefore(needed: string, agents: readonly SiteAgent[], sites: readonly { id: string }[]): SiteAgent[] {
  const ids = new Set(sites.map(({ id }) => id));
  return agents.filter(({ id, agent }) => ids.has(id) && agent !== null && !isAtLeast(agent, needed));
}

/** Names the sites whose agent is older than the `minAgent` of the version. */
export function checkMinAgent(version: VersionToCheck, { hub }: CheckFacts): Findings {
  const needed = neededAgent(version);
  const selected = needed === null ? [] : selectedSites(version, version.rollouts);
  if (needed === null || selected.length === 0) return {};
  if (hub.agents === null)
    return { forHub: [`whether a site has an agent before ${needed}, and so refuses this version`] };
  const old = agentsBefore(needed, hub.agents, selected);
  if (old.length === 0) return {};
  const names = listSites(old.map(({ id, agent }) => `${id} (${agent})`));
  const message = `these sites have an agent before ${needed}, so they refuse this version and keep what they run: ${names}`;
  const fix = "upgrade their agents";
  // A large fleet always has a few sites that get their next agent late.
  if (old.length === selected.length) return { harms: [{ kind: "old-agents", subject: needed, message, fix }] };
  const isKnown = version.baseline.stable?.manifest.minAgent === needed;
  return isKnown ? { reminders: [`${message}; ${fix}`] } : { warnings: [`${message}; ${fix}`] };
}

/**
 * A new rollout may give a bundle to sites whose agents could damage the objects that they take
 * over. Only a site knows whether it has these objects already.
 */
export function checkTakeovers(version: VersionToCheck, { hub }: CheckFacts): Findings {
  const { name } = version.after.manifest;
  const selected = selectedSites(version, firstRollouts(version));
  if (selected.length === 0) return {};
  if (hub.agents === null) return { forHub: [`whether the agents can take over existing objects safely`] };
  const old = agentsBefore(SAFE_TAKEOVER, hub.agents, selected).filter(({ committed }) => committed === null);
  if (old.length === 0) return {};
  const message = `these sites have an agent before ${SAFE_TAKEOVER}: ${listSites(old)}. If objects of ${name} exist there already, such an agent deletes their other keys, and cannot restore them after a failure`;
  const fix = "upgrade these agents first, unless the application is new at these sites";
  return { harms: [{ kind: "takeover", subject: name, message, fix }] };
}

/** For a version of the agent, this names the sites with a bundle that it cannot render. */
export function checkAgentVersion(version: VersionToCheck, { hub, needNewerAgent }: CheckFacts): Findings {
  if (needNewerAgent.length === 0) return {};
  const agent = agentIn(version.after);
  if (hub.sites === null) return { forHub: [`whether a site runs a bundle that needs an agent newer than ${agent}`] };
  const ids = new Set(selectedSites(version, version.rollouts).map(({ id }) => id));
  const selected = hub.sites.filter(({ id }) => ids.has(id));
  const warnings = needNewerAgent.flatMap(({ name, version: number, minAgent }) => {
    const sites = selected.filter(({ bundles }) =>
      bundles.some((each) => each.bundle === name && [each.version, each.wanted?.version].includes(number)),
    );
    if (sites.length === 0) return [];
    return (
      `${name} ${number} needs agent ${minAgent} or newer, so agent ${agent} cannot run these sites: ${listSites(sites)}. ` +
      `Their present agents do not hand over to it. First roll out a version of ${name} that agent ${agent} can render.`
    );
  });
  return { warnings };
}

/** A hub works with the agents up to its own release. */
export function checkHubVersion({ after }: VersionToCheck, { hub }: CheckFacts): Findings {
  const agent = agentIn(after);
  if (agent === null) return {};
  if (hub.version === null) return { forHub: [`whether it is new enough for agent ${agent}`] };
  if (!isOlderRelease(hub.version, agent)) return {};
  const message = `agent ${agent} is newer than the hub, which has version ${hub.version} and may not understand it`;
  return { harms: [{ kind: "newer-agent", subject: agent, message, fix: "upgrade the hub first" }] };
}
