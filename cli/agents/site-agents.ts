import { type AgentList, agentList } from "../../shared/contract/api/agents.ts";
import type { HubClient } from "../hub-client.ts";

export type SiteAgent = Omit<AgentList["groups"][number], "sites"> & { id: string };

/** Returns what a release must know of each site that is not retired, sorted by id. */
export async function siteAgents(hub: HubClient, bundle?: string): Promise<SiteAgent[]> {
  const { groups } = await hub.get(agentList, "/api/v1/agents", { bundle });
  const all = groups.flatMap(({ sites, ...facts }) => sites.map((id) => ({ id, ...facts })));
  return all.toSorted((a, b) => (a.id < b.id ? -1 : 1));
}
