import { exceeds } from "../../../shared/waves/percent.ts";
import { addUp, isWithin, type Period } from "../../fleet/downtime.ts";
import type { Fleet } from "../../fleet/site.ts";
import { kindOfBundle } from "../../fleet/trouble-record.ts";
import { openWave, type Run, soakOf, troubleCountsFrom } from "../model/run.ts";

const WEEK_MS = 7 * 86_400_000;

/**
 * A wave with `success: 100%` tolerates no loss, so a break of the run's own bundle restarts its
 * soak. But an application may blip at a site with any version. So a break counts only if the site
 * has had more downtime in one soak than in the whole week before it got the version.
 */
export function unusualBreaks(run: Run, fleet: Fleet, now: number): { site: string; endedAt: number }[] {
  const wave = run.plan.waves[openWave(run) ?? -1];
  if (wave === undefined || exceeds(1, wave.success, 1)) return [];
  const [kind, windowMs] = [kindOfBundle(run.target.bundle), 1000 * soakOf(run, wave)];
  return (windowMs === 0 ? [] : wave.sites).flatMap((site) => {
    const spans = fleet.get(site)?.site.trouble?.ended[kind];
    const { updatedAt, exposedAt = updatedAt ?? 0, outcome } = (spans && run.sites.get(site)) ?? {};
    if (spans === undefined || updatedAt === undefined || outcome !== "succeeded") return [];
    const soak: Period = {
      unit: "ms",
      from: Math.max(updatedAt, troubleCountsFrom(run)),
      until: now,
      windowMs,
      gaps: [],
    };
    const [since, ms = 0] = spans.findLast((span) => isWithin(span, soak)) ?? [];
    if (since === undefined) return [];
    const week = { ...soak, from: exposedAt - WEEK_MS, until: exposedAt, windowMs: WEEK_MS };
    return addUp(spans, { ...soak, until: since + ms }) > addUp(spans, week) ? { site, endedAt: since + ms } : [];
  });
}
