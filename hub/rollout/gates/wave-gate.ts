import type { NotCounted, PauseReason, RunStatus } from "../../../shared/api/run-status.ts";
import type { SiteOutcome } from "../../../shared/documents/rollout.ts";
import { exceeds, minCount, quorumSize } from "../../../shared/waves/percent.ts";
import type { PlannedWave } from "../../../shared/waves/plan.ts";
import type { SiteCounts } from "../facts/site-counts.ts";
import type { Run } from "../model/run.ts";
import { FAILURES, NEVER_COUNTED, UNAVAILABLE, UPDATING } from "../model/site-progress.ts";
import { type WaveSites, waveSites } from "./wave-sites.ts";

/** These settings of the rollout file apply to the gates of all waves. */
export interface GateRules {
  quorum: string;
  failure: { over: string; minSample: number };
}

export type GateWave = Pick<PlannedWave, "name" | "success" | "soakSeconds"> & { index: number };

export type GateVerdict =
  | { kind: "pass" }
  | { kind: "pause"; because: PauseReason }
  | { kind: "wait"; because: Extract<RunStatus, { kind: "moving" | "soaking" | "quorum" }> };

const UNDECIDED: readonly SiteOutcome[] = ["pending", "preparing", "ready", ...UPDATING];

/**
 * Decides whether the next wave may open. The gate counts the wave's sites except those in
 * `NEVER_COUNTED` and `UNAVAILABLE`, and those that are excused. It passes if the counted sites are
 * at least `quorum` of the wave, and at least `success` of them have been healthy for the soak
 * time. It pauses the run at once if that has become impossible, or if too many sites have failed.
 */
export function waveGate(
  { index, name, success, soakSeconds }: GateWave,
  counts: SiteCounts,
  rules: GateRules,
): GateVerdict {
  const sites = waveSites(index, counts);
  const healthy = sites.count(["succeeded"]);
  const failures = sites.count(FAILURES);
  const { counted, reachable, quorum } = quorumOf(sites, rules);
  if (reachable === 0) return pause({ kind: "nobody", wave: name, sites: counts.count(index, NEVER_COUNTED) });
  const tooMany = tooManyFailures({ index, name }, counts, rules);
  if (tooMany !== null) return pause(tooMany);

  const needed = Math.max(1, minCount(success, counted));
  if (counted > 0 && counted - failures < needed) {
    return pause({ kind: "cannotPass", wave: name, failed: sites.list(FAILURES), counted, needed });
  }
  const absent = notCounted(index, counts);
  const waitingFor = sites.sample(UNDECIDED);
  const progress = { wave: name, healthy, of: counted, needed, waitingFor, ...absent };
  // A conflict closes the gate as a failure does. A pause would take the assignment from the site,
  // which could then not go on by itself.
  if (sites.conflicts > 0 && counted - failures < minCount(success, counted + sites.conflicts))
    return { kind: "wait", because: { kind: "moving", conflict: true, ...progress } };
  if (counted > 0 && healthy < needed) return { kind: "wait", because: { kind: "moving", ...progress } };
  const shortestSeconds = counts.healthySeconds(index, needed);
  if (counted > 0 && shortestSeconds < soakSeconds) {
    return { kind: "wait", because: { kind: "soaking", shortestSeconds, soakSeconds, ...progress } };
  }
  if (counted >= quorum) return { kind: "pass" };
  // Unavailable sites can come back by themselves, but an excused site needs a person.
  if (reachable - sites.excused.length < quorum) return pause(tooFewWitnesses(name, sites));
  return { kind: "wait", because: { kind: "quorum", wave: name, counted, of: reachable, needed: quorum, ...absent } };
}

/** The quorum is a share of the `reachable` sites, which count now or may count later. */
export function quorumOf(sites: WaveSites, rules: GateRules): { counted: number; reachable: number; quorum: number } {
  const available = sites.count(["succeeded", ...FAILURES, ...UNDECIDED]);
  const reachable = available + sites.count(UNAVAILABLE) + sites.excused.length;
  // A retry outside the window must not let a wave pass without the sites that have failed.
  const counted = available + sites.awaitingRetry;
  return { counted, reachable, quorum: quorumSize(rules.quorum, reachable) };
}

/** This reason is no failure of the version, so it never reverts a run. */
export function tooFewWitnesses(wave: string, sites: WaveSites): PauseReason {
  const unhealthyBefore = sites.excused.map(({ site }) => site);
  return { kind: "nobody", wave, sites: sites.count(NEVER_COUNTED), unhealthyBefore };
}

/** Samples the unavailable sites of one wave, or of all waves if `wave` is null. */
export function notCounted(wave: number | null, counts: SiteCounts): NotCounted {
  const sample = (outcome: SiteOutcome) => counts.sample(wave, [outcome]);
  return { offline: sample("offline"), held: sample("held"), deferred: sample("deferred") };
}

/**
 * Returns a reason to pause if more than `over` of the sites with a result have failed. The check
 * needs `minSample` results, or the results of all counted sites if there are fewer sites.
 */
export function tooManyFailures(
  { index, name }: Pick<GateWave, "index" | "name">,
  counts: SiteCounts,
  { failure }: GateRules,
): PauseReason | null {
  const sites = waveSites(index, counts);
  const failures = sites.count(FAILURES);
  const ended = failures + sites.count(["succeeded"]);
  if (ended < Math.min(failure.minSample, ended + sites.count(UNDECIDED))) return null;
  if (!exceeds(failures, failure.over, ended)) return null;
  return { kind: "failures", wave: name, failed: sites.list(FAILURES), ended, over: failure.over };
}

function pause(because: PauseReason): GateVerdict {
  return { kind: "pause", because };
}

/**
 * Returns a reason to pause if more than `offlineAtMost` of the sites are offline, because the
 * rollout would continue without seeing its effects.
 */
export function tooManyOffline({ spec, sites }: Run, counts: SiteCounts): PauseReason | null {
  const { offlineAtMost } = spec;
  const of = sites.size - counts.count(null, ["ineligible"]);
  if (offlineAtMost === undefined || !exceeds(counts.offline, offlineAtMost, of)) return null;
  return {
    kind: "silent",
    sites: counts.offlineIndexes().map((index) => sites.idAt(index)),
    of,
    atMost: offlineAtMost,
  };
}
