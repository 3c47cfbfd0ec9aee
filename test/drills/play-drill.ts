import type { RunView } from "../../shared/api/fleet.ts";
import type { Undo } from "../lab/demo/undo.ts";
import { DrillFleet, TICK_SECONDS } from "./drill-fleet.ts";
import { type DrillSite, holdsBadChange, isWorking } from "./drill-site.ts";
import type { Drill, Result } from "./drills.ts";

/** A good release passes all waves in 17 minutes. */
const WATCH_MINUTES = 24;
/** This is long enough for the sites of a paused run to roll back by themselves. */
const PAUSED_MINUTES = 3;
const REVERT_SECONDS = 4 * 60;

/** Nobody acts for as long as a release takes. Then a person reverts it if a site still suffers. */
export async function playDrill(drill: Drill, undo: Undo): Promise<Result & { status: string }> {
  const fleet = new DrillFleet();
  await fleet.start(undo);
  const heldSince = new Map<DrillSite, number>();
  const reached = new Set<string>();
  const hurt = new Set<DrillSite>();
  const follow = async (site: DrillSite): Promise<void> => {
    const now = fleet.clock.monotonic() / 1000;
    if (!holdsBadChange(site)) heldSince.delete(site);
    else if (!heldSince.has(site)) heldSince.set(site, now);
    if (heldSince.has(site)) reached.add(site.id);
    await drill.effect?.(site, now - (heldSince.get(site) ?? now + 1));
  };
  fleet.afterTick = async () => {
    for (const site of fleet.sites) {
      await follow(site);
      if (!isWorking(site)) hurt.add(site);
    }
  };
  const pass = async (seconds: number, isDone = () => false): Promise<void> => {
    for (let passed = 0; passed < seconds && !isDone(); passed += TICK_SECONDS) await fleet.tick();
  };
  // The effect begins before the API server has answered the agent's write.
  for (const site of fleet.sites)
    site.cluster.store.subscribe(({ object }) => {
      if (object?.kind === "ConfigMap" && !heldSince.has(site)) queueMicrotask(() => void follow(site));
    });
  const areBack = (): boolean => [...hurt].every((site) => isWorking(site) && !holdsBadChange(site));

  drill.change(fleet);
  await fleet.untilHubHasRead();
  const newRuns = async () => (await fleet.rollouts()).runs.filter(({ id }) => id !== "pos-1" && id !== "dns-1");
  for (let [minutes, paused] = [0, 0]; minutes < WATCH_MINUTES && paused < PAUSED_MINUTES; minutes += 1) {
    await pass(60);
    paused = (await newRuns()).every(({ phase }) => phase === "paused") ? paused + 1 : 0;
  }
  let status = await fleet.skerry("fleet status");
  const isNamed = drill.namedBy.test(status.replaceAll(/\s+/g, " "));
  const runs = await newRuns();
  let back: Result["back"] = hurt.size === 0 ? "not needed" : "by themselves";
  if (!areBack()) {
    for (const { rollout } of runs) status += await fleet.skerry(`rollout revert ${rollout} --reason drill --who ada`);
    await pass(REVERT_SECONDS, areBack);
    back = areBack() ? "by a revert" : "by a visit";
    if (!areBack()) status += await fleet.skerry("fleet status");
  }
  return { reached: howFar(runs, reached), back, isNamed, status };
}

/** The hub says only which wave a site is in. The clusters say which sites had the change. */
function howFar(runs: readonly RunView[], reached: ReadonlySet<string>): Result["reached"] {
  if (reached.size === 0) return "no site";
  const isReached = (index: number): boolean =>
    runs.some(({ waves }) => waves.at(index)?.sites.some(({ site }) => reached.has(site)));
  if (isReached(-1) || !isReached(0)) return "all waves";
  return isReached(1) ? "second wave" : "first wave";
}
