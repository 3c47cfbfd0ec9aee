import type { Random } from "../random.ts";

/** The rollout files of the repository, and which others they may wait for. */
export const ROLLOUTS = {
  pos: { bundle: "pos", sites: { role: "store" }, after: ["pos-north"] },
  // Shares the stores of the north with `pos`.
  "pos-north": { bundle: "pos", sites: { region: "north" }, after: ["pos"] },
  web: { bundle: "web", sites: { role: "store" }, after: [] },
} as const;
export type RolloutName = keyof typeof ROLLOUTS;

/** With these settings, all sites get a version at once, and the run completes easily. */
export const AT_ONCE = {
  waves: [{ name: "rest", success: "34%" }],
  quorum: "10%",
  pace: undefined,
  prepare: undefined,
  windows: undefined,
};
export const WITH_WINDOWS = { windows: [{ cron: "*/20 * * * *", for: "10m", zone: "site" }] };

/** A valid rollout file as JSON, which is YAML too. `behind`: it waits for another rollout. */
export function randomRollout(
  random: Random,
  name: RolloutName,
  version: string,
  { behind = false, stretch = 1 } = {},
): Record<string, unknown> {
  const { bundle, sites, after } = ROLLOUTS[name];
  const seconds = (least: number, most: number) => `${stretch * random.integer(least, most)}s`;
  const gate = () => ({
    ...(random.chance(0.5) && { soak: seconds(1, 90) }),
    ...(random.chance(0.4) && { success: random.pick(["100%", "90%", "60%", "34%"]) }),
    ...(random.chance(0.08) && { approve: random.integer(1, 2) }),
  });
  const waves = [
    { name: "lab", sites: { ring: "lab" }, ...gate() },
    {
      name: "canary",
      take: random.pick([1, 2, "10%", "30%"]),
      ...(random.chance(0.3) && { spread: ["region"] }),
      ...gate(),
    },
    { name: "early", upTo: random.pick(["40%", "70%", 9]), ...gate() },
    { name: "rest", ...gate() },
  ].filter((wave) => wave.name === "rest" || random.chance(0.6));
  return {
    kind: "Rollout/v1",
    bundle,
    version,
    sites,
    ...(random.chance(0.3) && { values: { REPLICAS: random.integer(1, 3) } }),
    ...(random.chance(0.2) && { prepare: { ready: random.pick(["100%", "80%", "50%"]) } }),
    waves,
    ...(random.chance(0.5) && { quorum: random.pick(["10%", "50%", "80%", "100%"]) }),
    ...(random.chance(0.5) && {
      failure: {
        ...(random.chance(0.7) && { over: random.pick(["0%", "10%", "25%", "50%"]) }),
        ...(random.chance(0.5) && { minSample: random.integer(1, 5) }),
        // oxlint-disable-next-line unicorn/no-thenable -- the file's own key, and never a function
        ...(random.chance(0.5) && { then: random.pick(["pause", "revertWave", "revertAll"]) }),
      },
    }),
    ...(random.chance(0.5) && {
      pace: {
        ...(random.chance(0.6) && { concurrent: random.integer(1, 4) }),
        ...(random.chance(0.5) && { perMinute: random.integer(1, 6) }),
        ...(random.chance(0.3) && { ramp: random.pick([0.5, 1, 2]) }),
      },
    }),
    site: { deadline: seconds(60, 400), offlineAfter: seconds(20, 90), reportEvery: seconds(5, 30) },
    ...(random.chance(0.2) && { offlineAtMost: random.pick(["20%", "50%"]) }),
    ...(random.chance(0.4) && { late: random.pick(["next", "last", "ignore"]) }),
    ...(random.chance(0.15) && {
      windows: [{ cron: "*/20 * * * *", for: "10m", zone: random.pick(["Europe/Berlin", "site"]) }],
    }),
    ...(after.length > 0 &&
      (random.chance(0.05) || behind) && { after: [{ rollout: random.pick(after), soak: seconds(0, 240) }] }),
    ...(random.chance(0.05) && { lane: "emergency" }),
  };
}
