import type { AgentList } from "../../../shared/contract/api/agents.ts";
import { itemOf } from "../../rollout/facts/evidence.ts";
import type { Snapshot } from "../snapshot.ts";

/** Groups the sites that are not retired by the facts that `skerry release` checks. */
export function listAgents({ members }: Pick<Snapshot, "members">, bundle: string | undefined): AgentList {
  const groups = new Map<string, AgentList["groups"][number]>();
  for (const { id, site } of members.filter(({ retired }) => !retired)) {
    const item = bundle === undefined ? undefined : itemOf(site, bundle);
    const nodes = site.report?.body.facts?.nodes ?? [];
    const facts = {
      agent: site.agent,
      architectures: [...new Set(nodes.flatMap((node) => node.architecture || []))],
      committed: item?.state === "committed" ? item.digest : null,
    };
    const key = JSON.stringify(facts);
    if (!groups.has(key)) groups.set(key, { ...facts, sites: [] });
    groups.get(key)?.sites.push(id);
  }
  return { groups: [...groups.values()] };
}
