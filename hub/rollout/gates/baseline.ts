/** Measures what the sites of a wave are compared with: the fleet's past, and the other sites. */
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { stateSince } from "../../fleet/bundle-health.ts";
import { addUp, gatheredDays, HISTORY_DAYS, type Hours, measureDowntime } from "../../fleet/downtime.ts";
import type { Fleet, Site, TroubleKind } from "../../fleet/site.ts";
import { bundleOfKind, lastsSince, troubleOf } from "../../fleet/trouble-record.ts";
import { itemOf } from "../facts/evidence.ts";
import type { Run } from "../model/run.ts";
import type { SiteProgress } from "../model/site-progress.ts";
import { type Baseline, hasHistory, type Other } from "./comparison.ts";

const MINUTE_MS = 60_000;

/**
 * The sites of a wave were updated at different times, and `hours` has the hours of each. The sites
 * of the fleet take these in turn, so that both sides are measured in the same mix of hours.
 *
 * Unless the downtime is inherited, a site with an earlier, unfinished version is compared too.
 * Otherwise a run that was replaced in its last wave would leave no site to compare with.
 */
export function baselineOf(
  { kind, isInherited }: { kind: TroubleKind; isInherited: boolean },
  hours: readonly Hours[],
  run: Run,
  fleet: Fleet,
): Baseline {
  const bundle = bundleOfKind(kind);
  const past: number[] = [];
  const others: Other[] = [];
  let sites = 0;
  let daysBeforeWave = 0;
  let daysGathered = 0;
  let hasWeek = false;
  for (const { id, site, retired } of fleet.values()) {
    if (retired || site.report === null || site.report.imported) continue;
    if (bundle !== undefined && itemOf(site, bundle) === undefined) continue;
    const own = hours[sites % hours.length] as Hours;
    const since = lastsSince(site, kind);
    // A site that was down already could not get the trouble, or could not report it.
    if ((since ?? own.from) < own.from || (lastsSince(site, "silence") ?? own.from) < own.from) continue;
    const progress = run.sites.get(id);
    const inheritedAt = isInherited ? progress?.exposedAt : undefined;
    const exposedAt = inheritedAt ?? progress?.updatedAt ?? Number.POSITIVE_INFINITY;
    const all = troubleOf(site, kind, since);
    const spans = (all.at(-1)?.[0] ?? 0) < exposedAt ? all : all.filter(([start]) => start < exposedAt);
    const measured = measureDowntime(site, spans, own);
    sites += 1;
    daysBeforeWave += measured.past.length;
    for (const amount of measured.past) if (amount > 0) past.push(amount);
    if (exposedAt <= own.from || isUpdatedElsewhere(site, progress, run.target, own.from)) continue;
    // A run that began with less than a week of history fills the week with what the hub has seen
    // since. The wave's own sites lack such days, so on both sides they do not change `usual`.
    const gathered = gatheredDays(site, own, exposedAt, HISTORY_DAYS - measured.past.length);
    daysGathered += gathered.length;
    hasWeek ||= measured.past.length + gathered.length === HISTORY_DAYS;
    for (const day of gathered) {
      const unusual = addUp(spans, own, day) - measured.usual;
      if (unusual > 0) past.push(unusual);
    }
    others.push({
      exposedAt,
      downtime: measured.unusual,
      lasts: (since ?? exposedAt) < Math.min(exposedAt, own.until),
    });
  }
  return {
    past: past.toSorted((a, b) => b - a),
    siteDays: daysBeforeWave + daysGathered,
    sites,
    isLearning: !hasWeek && !hasHistory({ siteDays: daysBeforeWave, sites }),
    others,
    resolution: hours[0]?.unit === "breaks" ? 0 : MINUTE_MS,
  };
}

/**
 * Another rollout may be doing the same damage, with this version or with another one. That is no
 * reason to excuse this one.
 */
function isUpdatedElsewhere(
  site: Site,
  progress: SiteProgress | undefined,
  { bundle, digest }: Target,
  from: number,
): boolean {
  if (progress?.updatedAt === undefined && itemOf(site, bundle)?.digest === shortenDigest(digest)) return true;
  return progress === undefined && (stateSince(site, bundle) ?? 0) >= from;
}
