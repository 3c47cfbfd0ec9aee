import type { Failure, Harm } from "../../../shared/api/run-status.ts";
import { durationMs } from "../../../shared/documents/schema-types.ts";
import { isHealthy } from "../../../shared/messages/report.ts";
import type { Fleet } from "../../fleet/site.ts";
import { followsUpdate, itemOf } from "../facts/evidence.ts";
import { SAMPLE_SIZE, type SiteCounts } from "../facts/site-counts.ts";
import type { GateStatus } from "../model/gate-status.ts";
import { harmCountsFrom, hasPause, isWayOut, openWave, type Run, withPause } from "../model/run.ts";
import { notCounted } from "./wave-gate.ts";

/**
 * A version can be healthy itself and still break the bundle next to it, as a wrong DNS server
 * does. Bundles also break for other reasons every day, so this gate compares with the other sites.
 */

/** The harmed bundle must have turned unhealthy this many times as often as at other sites. */
const TIMES_AS_OFTEN = 4;

export interface FoundHarm {
  harm: Required<Harm>;
  wave: string;
  sites: readonly Failure[];
  updated: number;
}

/** Returns the bundle that the run harms at the most sites, or null if it may go on. */
export function findHarm(run: Run, counts: SiteCounts, fleet: Fleet): FoundHarm | null {
  const wave = run.plan.waves[openWave(run) ?? -1]?.name;
  if (wave === undefined || isWayOut(run) || hasPause(run, "gate")) return null;
  const updated = counts.count(null, ["succeeded"]);
  if (counts.withOutages.size < tooMany(updated)) return null;
  const outages = [...counts.withOutages]
    .toSorted((a, b) => a - b)
    .map((index) => run.sites.idAt(index))
    .flatMap((site) => fleet.get(site)?.site.outages?.map((outage) => ({ site, ...outage })) ?? [])
    .filter((outage) => followsUpdate(outage, run) && outage.since >= harmCountsFrom(run));
  const byBundle = [...Map.groupBy(outages, ({ bundle }) => bundle)].toSorted(([, a], [, b]) => b.length - a.length);
  for (const [bundle, harmed] of byBundle) {
    if (harmed.length < tooMany(updated)) break;
    const began = harmed.reduce((first, { since }) => Math.min(first, since), Number.POSITIVE_INFINITY);
    const others = countOthers(bundle, began, run, fleet);
    if (harmed.length * others.of < TIMES_AS_OFTEN * others.unhealthy * updated) continue;
    const sites = harmed.map(({ site }): Failure => ({ site, outcome: "succeeded", code: null }));
    return { harm: { bundle, others }, wave, sites, updated };
  }
  return null;
}

function tooMany(updated: number): number {
  return updated < 6 ? Math.max(1, Math.ceil(updated / 2)) : Math.max(3, Math.ceil(updated / 10));
}

/**
 * Counts the connected sites that had not just been updated when the harm began, and those among
 * them where the bundle has turned unhealthy too. The earlier waves are among these sites, so that
 * the last wave has something to compare with.
 */
function countOthers(bundle: string, began: number, run: Run, fleet: Fleet): FoundHarm["harm"]["others"] {
  const justBefore = began - durationMs(run.spec.site.deadline);
  const from = Math.min(justBefore, harmCountsFrom(run));
  const others = { unhealthy: 0, of: 0 };
  for (const { id, site } of fleet.values()) {
    const progress = run.sites.get(id);
    if (site.presence === "offline" || (progress?.assignedAt != null && progress.since >= justBefore)) continue;
    const [item, outage] = [itemOf(site, bundle), site.outages?.find((each) => each.bundle === bundle)];
    // The run before this one has updated the site, and its version may be why the outage lasts.
    if (progress !== undefined && outage?.updatedSince?.includes(run.target.bundle)) continue;
    // Another rollout may be doing the same harm, which is no reason to excuse this one.
    const hasTurned = outage !== undefined && outage.since >= from && !outage.isOwn && !followsUpdate(outage, run);
    if (hasTurned) others.unhealthy += 1;
    if (hasTurned || (item !== undefined && isHealthy(item))) others.of += 1;
  }
  return others;
}

/** Begins or ends the run's wait, and pauses the run once the harm has lasted for its deadline. */
export function afterHarm(run: Run, found: FoundHarm | null, now: number): Run {
  if (found === null) return run.harmsSince === undefined ? run : { ...run, harmsSince: undefined };
  if (run.harmsSince === undefined || run.harmsSince > now) return { ...run, harmsSince: now };
  if (now < pauseForHarmAt(run)) return run;
  const { harm, wave, sites: failed, updated } = found;
  const verdict = { kind: "cannotPass", wave, failed, counted: updated, needed: neededOf(found), harm } as const;
  return withPause(run, { kind: "gate", verdict });
}

/** Returns infinity if the run harms nothing. */
export function pauseForHarmAt({ harmsSince = Number.POSITIVE_INFINITY, spec }: Run): number {
  return harmsSince + durationMs(spec.site.deadline);
}

export function statusOfHarm(found: FoundHarm, counts: SiteCounts): GateStatus {
  const { harm, wave, sites, updated } = found;
  const waitingFor = { count: sites.length, first: sites.slice(0, SAMPLE_SIZE) };
  const figures = { healthy: updated - sites.length, of: updated, needed: neededOf(found) };
  return { kind: "moving", wave, harm, ...figures, waitingFor, ...notCounted(null, counts) };
}

function neededOf({ updated }: FoundHarm): number {
  return updated - tooMany(updated) + 1;
}
