import {
  AGENT_NAMESPACE,
  delegationFor,
  type RootDocument,
  webAddressOf,
} from "../../shared/contract/documents/root.ts";
import { matchesAnyPattern } from "../../shared/contract/documents/schema-types.ts";
import type { ListedSite } from "./site-list.ts";

type Hub = RootDocument["hubs"][number];

const BUNDLE = "agent";

/**
 * Chooses the hub in the root that new machines ask. The first entry may be an MQTT cluster, so the
 * address at which the operator reaches the hub is preferred.
 */
export function hubForJoins(hubs: readonly Hub[], reachedAt: string | undefined): Hub | undefined {
  const secure = hubs.filter((hub) => webAddressOf(hub) !== null);
  const origin = URL.parse(reachedAt ?? "")?.origin;
  return secure.find((hub) => webAddressOf(hub) === origin) ?? secure[0];
}

/**
 * Returns the reason why no rollout can upgrade the agents of these sites, or null if one can. An
 * agent gets its rights when it is installed, so a later fix takes a person at each site, unless
 * the agent follows the root.
 */
export function upgradeProblem(root: RootDocument, sites: readonly Pick<ListedSite, "bundles">[]): string | null {
  if (root.rights !== "follow" && delegationFor(root, BUNDLE)?.namespaces.includes(AGENT_NAMESPACE) !== true) {
    return `no rollout can upgrade these agents: the root has no delegation for the bundle \`${BUNDLE}\` in ${AGENT_NAMESPACE}`;
  }
  const without = sites.filter(({ bundles }) => !matchesAnyPattern(bundles, BUNDLE)).length;
  if (without === 0) return null;
  return `no rollout can upgrade the agents of ${without} of these sites: their \`bundles\` do not include \`${BUNDLE}\``;
}
