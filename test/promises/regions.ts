/**
 * A fleet in motion. The rollouts `north` and `south` select their shops by the label `region`.
 * Shop 1 of a region is its first wave, a bad version crashes at shop 2, shop 3 leaves, returns
 * and moves, and shop 4 opens later.
 */
import type { RolloutFile } from "./oracle/facts.ts";
import type { People } from "./people.ts";

export const SHOPS = { north: ["n1", "n2", "n3", "n4"], south: ["s1", "s2", "s3", "s4"] } as const;
export type Region = keyof typeof SHOPS;
export const REGIONS: readonly Region[] = ["north", "south"];
export const OTHER: Readonly<Record<Region, Region>> = { north: "south", south: "north" };

/** With this soak, a run completes within one `wait`, even if it must first give up on a shop. */
const SOAK_MS = 20_000;

export function fileFor(regions: readonly Region[], version: string): RolloutFile {
  return { bundle: "pos", version, replicas: 0, sites: [...SHOPS.north, ...SHOPS.south], regions };
}

/** Both regions complete v1.1.0 at their first three shops. */
export async function beginRegions(people: People): Promise<void> {
  const { world } = people;
  for (const region of REGIONS) for (const shop of SHOPS[region].slice(0, 3)) world.join(shop, region);
  await world.pass(4_000);
  const version = world.publish({}, "pos", "v1.1.0");
  await people.push({ north: fileFor(["north"], version), south: fileFor(["south"], version) });
  for (const region of REGIONS) people.amend({ soakMs: SOAK_MS, canary: SHOPS[region][0] }, region);
}

export function shopsReturn({ world }: People, shops: readonly string[] = [...world.sites.keys()]): Promise<void> {
  for (const { agent } of shops.map((shop) => world.site(shop))) {
    agent.darken(false);
    if (!agent.connected) agent.reconnect();
  }
  return world.pass(4_000);
}
