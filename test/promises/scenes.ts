import { CANARY, LAST } from "./oracle/facts.ts";
import type { People } from "./people.ts";
import { beginRegions } from "./regions.ts";

/**
 * The sites of the rollout `pos`. `canary` is the first wave, `last` the third, and the others are
 * the second. A bad version crashes at `frail`. `slow` verifies for 40 s. Nothing that `mute` sends
 * arrives. `late` joins later.
 */
export const SELECTED = [CANARY.site, "frail", "slow", "mute", "offline", "held", LAST, "late"];
/** Not selected at first. It is the site of staging, or of a wider selector. */
export const SPARE = "spare";

/** Where a sequence begins. Before, all have committed v2, and `canary` and `slow` v1 too. */
export const SCENES = {
  /** v3 is in its second wave. */
  "half way": async (people) => {
    await sitesLeave(people);
    await people.release();
    await people.world.pass(CANARY.soakMs);
  },
  /** The same, and v3 has just crashed at `frail`. */
  failed: async (people) => {
    await sitesLeave(people);
    await people.release({}, ["frail"]);
    await people.world.pass(CANARY.soakMs);
  },
  /** All sites have committed v3, and then some have left. */
  completed: async (people) => {
    await people.release();
    await people.world.pass(CANARY.soakMs + 4_000);
    await sitesLeave(people);
  },
  /** The next release will be v3. */
  ready: sitesLeave,
  /** The same, and all sites run v1.0.0 of a second bundle, `base`. */
  "two bundles": async (people) => {
    await people.releaseBase();
    await sitesLeave(people);
  },
  /** This scene has other sites and other actions: see `regions.ts`. */
  regions: beginRegions,
} satisfies Record<string, (people: People) => Promise<void>>;
export type Scene = keyof typeof SCENES;

/** The scenes in which every sequence is played. The others are for features and regions. */
export const RELEASED_SCENES: readonly Scene[] = ["half way", "failed", "completed"];

export async function begin(people: People, scene: Scene): Promise<void> {
  const { world } = people;
  if (scene === "two bundles") world.bundles.push("base");
  void world.host.start();
  if (scene !== "regions") await releaseTwoVersions(people);
  await SCENES[scene](people);
  world.backUp();
}

async function releaseTwoVersions(people: People): Promise<void> {
  const { world } = people;
  for (const site of SELECTED) if (site !== "late") world.join(site);
  await world.pass(4_000);
  await people.push({ pos: { bundle: "pos", version: world.publish(), replicas: 0, sites: [CANARY.site, "slow"] } });
  await people.edit({ version: world.publish(), sites: SELECTED });
  // Waves would only have made the start slow.
  people.amend({ soakMs: CANARY.soakMs });
}

async function sitesLeave(people: People): Promise<void> {
  const { world } = people;
  world.site("slow").pos.slowness.start = 400;
  world.site("mute").agent.isMute = true;
  world.site("offline").agent.darken(true);
  await people.site("hold", "held");
}

export async function sitesReturn(people: People): Promise<void> {
  const { world } = people;
  for (const { agent } of [world.site("mute"), world.site("offline")]) {
    agent.isMute = false;
    agent.darken(false);
    agent.reconnect();
  }
  world.join("late");
  await people.push();
  await people.site("release", "held");
}
