import type { HubClient } from "../../hub-client.ts";

/**
 * Returns the rollouts of the application with this name, unless a rollout has the name itself.
 * An unknown name is returned as it is, so that the caller reports it.
 */
export async function rolloutsNamed(client: HubClient, name: string): Promise<string[]> {
  const { rollouts } = await client.rolloutsWithoutRuns();
  if (rollouts.some((rollout) => rollout.name === name)) return [name];
  const ofBundle = rollouts.filter(({ bundle, removed }) => bundle === name && removed !== true);
  return ofBundle.length === 0 ? [name] : ofBundle.map((rollout) => rollout.name);
}
