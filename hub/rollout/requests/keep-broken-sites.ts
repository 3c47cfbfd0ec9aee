import type { Plan } from "../../../shared/waves/plan.ts";
import type { Run } from "../model/run.ts";
import type { SiteProgress } from "../model/site-progress.ts";

/**
 * An edit of the rollout file or a new version plans the waves anew. A site that is broken or
 * silent with the `unfinished` run's version must not move to a later wave then, or the change
 * would open the gate that the site keeps closed.
 */
export function withBrokenSitesKept(plan: Plan, unfinished: Run | undefined): Plan {
  const broken = [...(unfinished?.sites ?? [])].filter(([, progress]) => holdsItsWave(progress));
  if (broken.length === 0) return plan;
  const formerWave = new Map(broken.map(([site, { wave }]) => [site, wave]));
  const waves = plan.waves.map((wave, index) => {
    const movesUp = (site: string) => (formerWave.get(site) ?? index) < index;
    // A wave without sites could never pass.
    const leaving = wave.sites.every(movesUp) ? [] : wave.sites.filter(movesUp);
    return { wave, leaving: new Set(leaving) };
  });
  const moved = waves.flatMap(({ leaving }) => [...leaving]);
  return {
    ...plan,
    waves: waves.map(({ wave, leaving }, index) => ({
      ...wave,
      sites: [
        ...wave.sites.filter((site) => !leaving.has(site)),
        ...moved.filter((site) => formerWave.get(site) === index),
      ],
    })),
  };
}

function holdsItsWave({ isBroken, silentSince, exposedAt, updatedAt, isWaived, isExcusable }: SiteProgress): boolean {
  // A site that an earlier version has killed never begins the later ones.
  const isSilent = silentSince !== undefined || (exposedAt !== undefined && updatedAt === undefined);
  return (isBroken === true || isSilent) && !isWaived && !isExcusable;
}
