import type { SiteCounts } from "../facts/site-counts.ts";
import { hasPause, type Run, withPause } from "../model/run.ts";

/**
 * Pauses the run if a site has lost a volume claim. An application is usually healthy on an empty
 * volume, so no other gate notices that. The loss cannot be repaired, and therefore each site
 * pauses the run only once.
 */
export function pausedForLostClaims(run: Run, counts: SiteCounts): Run {
  if (hasPause(run, "gate")) return run;
  for (const [index, { name: wave }] of run.plan.waves.entries()) {
    const lostClaims = counts
      .marked(index)
      .flatMap(({ site, progress }) => (progress.hasLostClaim && !run.passes.includes(passOf(site)) ? site : []));
    if (lostClaims.length === 0) continue;
    const passes = [...run.passes, ...lostClaims.map(passOf)];
    return withPause({ ...run, passes }, { kind: "gate", verdict: { kind: "nobody", wave, sites: 0, lostClaims } });
  }
  return run;
}

function passOf(site: string): string {
  return `lost-claim ${site}`;
}
