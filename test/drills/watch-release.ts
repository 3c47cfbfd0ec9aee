import type { RunView } from "../../shared/contract/api/fleet.ts";
import type { Result } from "./drills.ts";
import { type Fleet, TICK_SECONDS } from "./fleet.ts";
import type { SiteAgent } from "./site-agent.ts";

/** A good release passes all waves in 17 minutes. */
const WATCH_MINUTES = 24;
/** This is long enough for the sites of a paused run to roll back by themselves. */
const PAUSED_MINUTES = 3;
const REVERT_SECONDS = 4 * 60;

/** `status` has all that the commands have printed. */
export type Outcome = Result & { status: string };

interface Watch<Site> {
  change(): unknown;
  /** Reads the cluster after each tick. */
  look(site: Site): Promise<{ hasChange: boolean; works: boolean }>;
  /** `look` adds the sites that have had the change. */
  reached: ReadonlySet<string>;
  namedBy: RegExp;
  /** Does what `skerry bundle remove` does. */
  remove?(bundle: string): void;
}

/**
 * Nobody acts for as long as a release takes. Then a person reverts it if a site still suffers, and
 * removes the bundle if the revert advises that.
 */
export async function watchRelease<Site extends SiteAgent>(fleet: Fleet<Site>, watch: Watch<Site>): Promise<Outcome> {
  const isBack = new Map<Site, boolean>();
  fleet.afterTick = async () => {
    for (const site of fleet.sites) {
      const { hasChange, works } = await watch.look(site);
      if (!works || isBack.has(site)) isBack.set(site, works && !hasChange);
    }
  };
  const pass = async (seconds: number, isDone = () => false): Promise<void> => {
    for (let passed = 0; passed < seconds && !isDone(); passed += TICK_SECONDS) await fleet.tick();
  };
  const areBack = (): boolean => [...isBack.values()].every(Boolean);

  const earlier = (await fleet.rollouts()).runs.map(({ id }) => id);
  await watch.change();
  await fleet.untilHubHasRead(earlier.length);
  const newRuns = async () => (await fleet.rollouts()).runs.filter(({ id }) => !earlier.includes(id));
  for (let [minutes, paused] = [0, 0]; minutes < WATCH_MINUTES && paused < PAUSED_MINUTES; minutes += 1) {
    await pass(60);
    paused = (await newRuns()).every(({ phase }) => phase === "paused") ? paused + 1 : 0;
  }
  let status = await fleet.skerry("fleet status");
  const isNamed = watch.namedBy.test(status.replaceAll(/\s+/g, " "));
  const runs = await newRuns();
  let back: Result["back"] = isBack.size === 0 ? "not needed" : "by themselves";
  if (!areBack()) {
    back = "by a revert";
    let answer = "";
    for (const { rollout } of runs) answer += await fleet.skerry(`rollout revert ${rollout} --reason drill --who ada`);
    status += answer;
    await pass(REVERT_SECONDS, areBack);
    const [, advised] = /skerry\s+bundle\s+remove\s+([\w-]+)/.exec(answer) ?? [];
    if (!areBack() && advised !== undefined) {
      back = "by a removal";
      watch.remove?.(advised);
      await pass(WATCH_MINUTES * 60, areBack);
    }
  }
  if (!areBack()) [back, status] = ["by a visit", status + (await fleet.skerry("fleet status"))];
  return { reached: howFar(runs, watch.reached), back, isNamed, status };
}

/** The hub says only which wave a site is in. The clusters say which sites had the change. */
function howFar(runs: readonly RunView[], reached: ReadonlySet<string>): Result["reached"] {
  if (reached.size === 0) return "no site";
  const isReached = (index: number): boolean =>
    runs.some(({ waves }) => waves.at(index)?.sites.some(({ site }) => reached.has(site)));
  if (isReached(-1) || !isReached(0)) return "all waves";
  return isReached(1) ? "second wave" : "first wave";
}
