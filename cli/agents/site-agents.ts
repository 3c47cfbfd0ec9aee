import { type AgentList, agentList } from "../../shared/api/agents.ts";
import { AppError } from "../../shared/errors.ts";
import type { HubClient } from "../hub-client.ts";

export type SiteAgent = Omit<AgentList["groups"][number], "sites"> & { id: string };

/** Returns what a release must know of each site that is not retired, sorted by id. */
export async function siteAgents(hub: HubClient, bundle?: string): Promise<SiteAgent[]> {
  try {
    const { groups } = await hub.get(agentList, "/api/v1/agents", { bundle });
    const all = groups.flatMap(({ sites, ...facts }) => sites.map((id) => ({ id, ...facts })));
    return all.toSorted((a, b) => (a.id < b.id ? -1 : 1));
  } catch (error) {
    if (!(error instanceof AppError) || error.code !== "unsupported") throw error;
  }
  // Hubs before 0.9.0 can only send everything that they know of the fleet.
  const sites = (await hub.sites()).sites.filter(({ condition }) => condition !== "retired");
  return sites.map(({ id, agent, facts, bundles }) => ({
    id,
    agent,
    architectures: (facts?.nodes ?? []).flatMap((node) => node.architecture || []),
    committed: bundles.find((each) => each.bundle === bundle && each.state === "committed")?.digest ?? null,
  }));
}
