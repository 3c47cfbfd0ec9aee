import { agentVersionOf } from "../../shared/kubernetes/agent-deployment.ts";
import { isAtLeast } from "../../shared/semver.ts";

/** Only an agent of at least `minAgent` can render this version of a bundle. */
export interface AgentNeed {
  bundle: string;
  version: string;
  minAgent: string;
}

/** Returns why the agent in this Deployment must not get the site, or null if it may. */
export function whyNoHandover(deployment: string, needs: readonly AgentNeed[]): string | null {
  const agent = agentVersionOf(deployment);
  const unmet = needs.find(({ minAgent }) => agent !== null && !isAtLeast(agent, minAgent));
  if (unmet === undefined) return null;
  const { bundle, version, minAgent } = unmet;
  return `agent ${agent} cannot run this site, because ${bundle} ${version} needs agent ${minAgent} or newer`;
}

/**
 * During a handover, the agent in `deployment` may get the site at any moment. Returns why a
 * version with this `minAgent` must wait for that reason, or null if it may start.
 */
export function whyNotDuringHandover(deployment: string, minAgent: string, needs: readonly AgentNeed[]): string | null {
  // The name of the first Deployment has no version, but its agent could render what the site runs.
  const known = [agentVersionOf(deployment) ?? "", ...needs.map((need) => need.minAgent)];
  if (known.some((version) => isAtLeast(version, minAgent))) return null;
  return `needs agent ${minAgent} or newer, and waits until the change of the agent is complete`;
}
