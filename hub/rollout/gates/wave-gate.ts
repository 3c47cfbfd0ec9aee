import { exceeds, minCount, quorumSize } from "../../../shared/waves/percent.ts";
import type { PlannedWave } from "../../../shared/waves/plan.ts";
import type { SiteCounts } from "../facts/site-counts.ts";
import { allOf, NO_SITES, type Reason, sampleOf } from "../model/reason.ts";
import type { Run } from "../model/run.ts";
import { FAILURES, NEVER_COUNTED, UNAVAILABLE, UNDECIDED } from "../model/site-progress.ts";
import { driveReasons } from "./drive-gate.ts";
import { type Gate, type GateInput, notCounted } from "./gate.ts";
import { soakOfWave } from "./soak.ts";
import { failuresOf, type WaveSites, waveSites } from "./wave-sites.ts";

/**
 * Judges the open wave. The gate counts the wave's sites except those in `NEVER_COUNTED` and
 * `UNAVAILABLE`, and those that are excused. It passes if the counted sites are at least `quorum`
 * of the wave, at least `success` of them are healthy, and the soak is over. It pauses the run at
 * once if failures have made that impossible. Broken and silent sites may recover, so it waits for
 * them.
 */
export function waveGate(input: GateInput): ReturnType<Gate> {
  const { run, open, counts, facts, isBlocked } = input;
  const byDrive = driveReasons(run, open, counts, facts);
  if (byDrive !== null) return byDrive;
  const { name: wave, success, slowSites } = run.plan.waves[open] as PlannedWave;
  const sites = waveSites(open, counts);
  const healthy = sites.count(["succeeded"]);
  const failures = sites.count(FAILURES);
  const { counted, reachable, quorum } = quorumOf(sites, run, slowSites);
  const isLast = open > 0 && open === run.plan.waves.length - 1;
  if (reachable === 0) {
    // The last wave protects no further sites, so it may pass even if it has no sites left.
    const leftOut = counts.count(open, NEVER_COUNTED);
    return isLast || isBlocked ? [] : [{ kind: "no-sites", wave, sites: NO_SITES, leftOut }];
  }
  // A wave that tolerates no loss also waits for the sites that have fallen silent with the
  // version.
  const awaited = exceeds(1, success, 1) ? [] : sites.silent.filter(({ progress }) => progress.outcome === "offline");
  const of = counted + awaited.length;
  const needed = Math.max(1, minCount(success, of));
  if (of > 0 && of - failures < needed)
    return [{ kind: "cannot-pass", wave, sites: allOf(sites.list(FAILURES)), counted: of, needed }];

  const absent = notCounted(open, counts);
  const progress = { wave, sites: sites.sample(UNDECIDED), healthy, of, needed, absent };
  const lacking = failuresOf([...sites.broken, ...awaited]);
  // A small planned wave has a low `success`, which must not complete the run while sites update.
  const finishing = isLast && run.spec.waves === "auto" ? minCount("95%", of - failures - lacking.length) : 0;
  const reasons: Reason[] = [];
  // A conflict closes the gate as a failure does. A pause would take the assignment from the site,
  // which could then not go on by itself.
  if (sites.conflicts > 0 && of - failures < minCount(success, of + sites.conflicts))
    reasons.push({ kind: "conflict", ...progress });
  else if (lacking.length > 0 && of - failures - lacking.length < needed)
    reasons.push({ kind: "too-few-healthy", ...progress, sites: sampleOf(lacking) });
  else if (of > 0 && healthy < needed) reasons.push({ kind: "updating", ...progress });
  else if (healthy < finishing) reasons.push({ kind: "updating", ...progress, needed: finishing });
  else if (of > 0) {
    const soak = soakOfWave(input, { needed, quorum });
    const isSoaking = soak.shortestSeconds < soak.soakSeconds;
    if (isSoaking && counted >= quorum && run.soaksSince === undefined)
      return { run: { ...run, soaksSince: facts.now - counts.healthySeconds(open, needed) * 1000 } };
    if (isSoaking) reasons.push({ kind: "soaking", ...progress, ...soak });
  }
  if (counted >= quorum) return reasons;
  // Unavailable sites can come back by themselves, but an excused site needs a person.
  if (reasons.length === 0 && reachable - sites.excused.length < quorum)
    return isBlocked ? [] : [tooFewWitnesses(wave, sites)];
  return [...reasons, { kind: "quorum", wave, sites: absent.offline, counted, of: reachable, needed: quorum, absent }];
}

/**
 * The quorum is a share of the `reachable` sites, which count now or may count later. The plan
 * expects `slowSites` of them to be away.
 */
export function quorumOf(
  sites: WaveSites,
  { spec }: Run,
  slowSites = 0,
): { counted: number; reachable: number; quorum: number } {
  const available = sites.count(["succeeded", ...FAILURES, ...UNDECIDED]) + sites.broken.length;
  const reachable = available + Math.max(0, sites.count(UNAVAILABLE) - slowSites) + sites.excused.length;
  // A retry outside the window must not let a wave pass without the sites that have failed.
  const counted = available + sites.awaitingRetry;
  return { counted, reachable, quorum: quorumSize(spec.quorum, reachable) };
}

/** This reason is no failure of the version, so it never reverts a run. */
function tooFewWitnesses(wave: string, sites: WaveSites): Reason {
  return {
    kind: "unhealthy-before",
    wave,
    sites: allOf(failuresOf(sites.excused)),
    leftOut: sites.count(NEVER_COUNTED),
  };
}

/**
 * Pauses the run if more than `over` of a wave's sites with a result have failed. The check needs
 * `minSample` results, or the results of all counted sites if there are fewer sites.
 */
export function failureGate({ run, open, counts }: GateInput): Reason[] {
  const { over, minSample } = run.spec.failure;
  return run.plan.waves.slice(0, open + 1).flatMap(({ name: wave, toleratedFailures = 0 }, index): Reason[] => {
    const sites = waveSites(index, counts);
    const failures = sites.count(FAILURES);
    if (failures <= toleratedFailures) return [];
    const ended = failures + sites.count(["succeeded"]);
    const undecided = sites.count(UNDECIDED) + sites.broken.filter(({ progress }) => progress.isRollingBack).length;
    if (ended < Math.min(minSample, ended + undecided) || !exceeds(failures, over, ended)) return [];
    return [{ kind: "failures", wave, sites: allOf(sites.list(FAILURES)), ended, over }];
  });
}

/**
 * Pauses the run if more than `offlineAtMost` of the sites are offline, because the rollout would
 * continue without seeing its effects.
 */
export function offlineGate({
  run,
  counts,
  isBlocked,
}: {
  run: Run;
  counts: SiteCounts;
  isBlocked: boolean;
}): Reason[] {
  const { offlineAtMost: atMost } = run.spec;
  const of = run.sites.size - counts.count(null, ["ineligible"]);
  if (isBlocked || atMost === undefined || !exceeds(counts.offline, atMost, of)) return [];
  return [{ kind: "too-many-offline", wave: null, sites: allOf(counts.listOffline()), of, atMost }];
}
