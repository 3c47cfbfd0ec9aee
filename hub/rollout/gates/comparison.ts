/**
 * Downtime counts against a version only if neither the fleet's past nor the sites without the
 * version explain it. This file has the arithmetic, for one kind of trouble in one wave.
 */
import { binomialTail, fisherTail } from "../../fleet/chances.ts";
import { HISTORY_DAYS } from "../../fleet/downtime.ts";

/** The version is suspect if everyday trouble explains what has happened less often than this. */
export const SUSPECT_BELOW = 1 / 300;
/** A few days may have been unusually rough ones, so the hub doubts a version sooner then. */
const SUSPECT_WHILE_LEARNING = 1 / 150;
/**
 * An unrelated outage at other sites weakens the evidence for a while. So a suspicion that has
 * lasted ends only when everyday trouble explains it this often.
 */
const STAYS_SUSPECT_BELOW = 1 / 30;
/** Even a calm fleet has some trouble. A hub that has not watched its fleet yet assumes more. */
const MIN_SHARE = 0.000_2;
const SHARE_WITHOUT_HISTORY = 0.001;
/** A common cause does not reach all sites at once, so slightly less downtime is as much. */
const AS_MUCH = 0.9;

/** Describes a site of the wave that has had unusual downtime, which began at `onset`. */
export interface Troubled {
  downtime: number;
  onset: number;
  lasts: boolean;
}

/** Describes a site that lacked the version in the wave's hours, until `exposedAt`. */
export interface Other {
  exposedAt: number;
  downtime: number;
  lasts: boolean;
}

export interface Baseline {
  /** Lists the unusual downtime that sites had on earlier days, in descending order. */
  past: readonly number[];
  /** Counts the days of history of all `sites` together. */
  siteDays: number;
  sites: number;
  /** Is true if the wave began without history, and the hub has not gathered a week of it yet. */
  isLearning: boolean;
  others: readonly Other[];
  /** Amounts that differ by no more than this are equal. */
  resolution: number;
}

/** So many of the wave's sites have had at least this downtime, which has this chance. */
export interface Evidence {
  count: number;
  downtime: number;
  chance: number;
  /** This share of all sites had as much on an earlier day. */
  usualShare: number;
  others: { unhealthy: number; of: number };
}

export function hasHistory({ siteDays, sites }: Pick<Baseline, "siteDays" | "sites">): boolean {
  return siteDays > 0 && 2 * siteDays >= sites;
}

export function withoutHistory(baseline: Baseline): Baseline {
  return { ...baseline, past: [], siteDays: 0 };
}

/** Is false if no fleet could be so calm that this many troubled sites are evidence. */
export function mayBeSuspect(troubled: number, of: number): boolean {
  return binomialTail(troubled, of, MIN_SHARE) < SUSPECT_BELOW;
}

/**
 * Takes each amount of downtime in the wave, and returns the least likely count of sites, if that
 * makes the version suspect. `troubled` must have the most downtime first. `sites` of the wave have
 * the version, and `isAlone` says that the wave has no other site. `hasLasted` says that this
 * trouble has already kept the version suspect for some time.
 */
export function strongestEvidence(
  troubled: readonly Troubled[],
  { sites, isAlone, hasLasted = false }: { sites: number; isAlone: boolean; hasLasted?: boolean },
  baseline: Baseline,
): Evidence | undefined {
  const suspectBelow = hasLasted ? STAYS_SUSPECT_BELOW : limitForNewSuspicion(baseline);
  let strongest: Evidence | undefined;
  // One outage can hit thousands of sites, so each count is a tenth above the last one.
  let nextCount = 1;
  for (const [index, { downtime, lasts }] of troubled.entries()) {
    const count = index + 1;
    if (troubled[count]?.downtime === downtime || (count < nextCount && count < troubled.length)) continue;
    if (count === 1 && !isAlone && (hasHistory(baseline) || !lasts)) continue;
    nextCount = count * 1.1;
    const limit = strongest?.chance ?? suspectBelow;
    if (binomialTail(count, sites, usualShareOf(downtime, baseline)) > limit) continue;
    const evidence = evidenceOf(troubled.slice(0, count), sites, baseline);
    // Of several equal chances, the one with the most sites tells people the most.
    if (evidence.chance < suspectBelow && evidence.chance <= limit) strongest = evidence;
  }
  return strongest;
}

function limitForNewSuspicion(baseline: Baseline): number {
  return baseline.isLearning && hasHistory(baseline) ? SUSPECT_WHILE_LEARNING : SUSPECT_BELOW;
}

/** Compares these sites of the wave. The last of them has the least downtime. */
export function evidenceOf(troubled: readonly Troubled[], sites: number, baseline: Baseline): Evidence {
  const { length: count } = troubled;
  const { downtime } = troubled[count - 1] as Troubled;
  const usualShare = usualShareOf(downtime, baseline);
  const compared = othersAtOnset(troubled, baseline);
  const least = AS_MUCH * downtime - baseline.resolution;
  const unhealthy = compared.filter((other) => other.downtime > 0 && other.downtime >= least).length;
  const byOthers = unhealthy === 0 ? 0 : fisherTail(count, sites, unhealthy, compared.length);
  const chance = Math.max(binomialTail(count, sites, usualShare), byOthers);
  return { count, downtime, chance, usualShare, others: { unhealthy, of: compared.length } };
}

/**
 * Returns true if less than a quarter of the other sites have this trouble at the moment. The
 * version may prolong the trouble of a site that got it later, so such sites count only if no other
 * is left.
 */
export function sparesOthers(troubled: readonly Troubled[], baseline: Baseline): boolean {
  const without = baseline.others.filter(({ exposedAt }) => exposedAt === Number.POSITIVE_INFINITY);
  const compared = without.length > 0 ? without : othersAtOnset(troubled, baseline);
  return 4 * compared.filter(({ lasts }) => lasts).length < Math.max(1, compared.length);
}

/** A site that got the version after the trouble had begun still shows what else was going on. */
function othersAtOnset(troubled: readonly Troubled[], { others }: Baseline): Other[] {
  const onsets = troubled.map(({ onset }) => onset).toSorted((a, b) => a - b);
  return others.filter(({ exposedAt }) => exposedAt > (onsets[onsets.length >> 1] as number));
}

function usualShareOf(downtime: number, baseline: Baseline): number {
  const { past, siteDays, sites } = baseline;
  const fewer = past.findIndex((amount) => amount < downtime);
  const seen = fewer === -1 ? past.length : fewer;
  if (!hasHistory(baseline)) return SHARE_WITHOUT_HISTORY;
  // Half a site in a week is added, because a small fleet may just have been lucky.
  return Math.max(MIN_SHARE, seen / siteDays + 0.5 / (HISTORY_DAYS * sites));
}
