import { namesExcusedSites, type PauseReason } from "../../../shared/api/run-status.ts";
import { awaitsApproval, SITE_OUTCOMES } from "../../../shared/documents/rollout.ts";
import { exceeds } from "../../../shared/waves/percent.ts";
import { versionKey } from "../../fleet/commits.ts";
import type { ReconnectStatus } from "../../fleet/reconnects.ts";
import type { Fleet } from "../../fleet/site.ts";
import { guardsTakeovers } from "../desired/wait-for-takeover.ts";
import { isOfFleet, isPausing, isStop } from "../facts/blockers.ts";
import { type BundleFacts, isFromBackup, type RunFacts } from "../facts/bundle-facts.ts";
import { preparesFirst } from "../facts/dry-run.ts";
import { stopsOf } from "../facts/history.ts";
import type { SiteCounts } from "../facts/site-counts.ts";
import type { GateStatus } from "../model/gate-status.ts";
import { hasSafeguard } from "../model/purpose.ts";
import { enterWave, hasPause, isFailure, type Revert, type Run, soakOf, withPause } from "../model/run.ts";
import { NEVER_COUNTED, UPDATING } from "../model/site-progress.ts";
import { missingApproval } from "../requests/approvals.ts";
import { withRevert } from "../requests/record-revert.ts";
import { countByDrive, driveGate } from "./drive-gate.ts";
import { afterHarm, findHarm, statusOfHarm } from "./harm-gate.ts";
import { pausedForLostClaims } from "./lost-claims.ts";
import { pausedBeforeFirstWave, pausedWithoutPods } from "./no-pods.ts";
import { passedGate } from "./passed-gate.ts";
import { readyGate } from "./ready-gate.ts";
import { waitingForSites } from "./reconnect-status.ts";
import { silentWave } from "./silent-waves.ts";
import { type GateVerdict, tooManyFailures, tooManyOffline, waveGate } from "./wave-gate.ts";
import { waveSites } from "./wave-sites.ts";

/**
 * Holds either the run with one more fact, such as the next open wave, or the status in which the
 * run waits.
 */
export type Transition = { run: Run } | { status: GateStatus };

export interface GateContext {
  facts: BundleFacts;
  fleet: Fleet;
  /**
   * Describes the sites that a hub waits for after its start. No gate is evaluated until they are
   * back.
   */
  reconnecting: ReconnectStatus | null;
}

/** Begins the run, or returns null if it may not begin yet. No report from a site is needed. */
export function begin({ run, blockers }: RunFacts, { facts, reconnecting }: GateContext): Run | null {
  const mayBegin = run.stage.kind === "planned" && blockers.length === 0;
  if (!mayBegin || reconnecting !== null || missingApproval(run, 0) !== null) return null;
  const paused = pausedBeforeFirstWave(run);
  if (paused !== null) return paused;
  const { now } = facts;
  return preparesFirst(run) ? { ...run, begunAt: now, stage: { kind: "preparing" } } : enterWave(run, 0, now);
}

/** The run must be neither aborted nor superseded, and the caller must have tried `begin` first. */
export function passGate(seen: RunFacts, counts: SiteCounts, context: GateContext): Transition {
  const found = nextTransition(seen, counts, context);
  return "status" in found ? { status: withExcusedSites(found.status, seen.run, counts) } : found;
}

function withExcusedSites(status: GateStatus, { plan }: Run, counts: SiteCounts): GateStatus {
  if (!namesExcusedSites(status)) return status;
  const excused = plan.waves.flatMap((_, index) => waveSites(index, counts).excused.map(({ site }) => site));
  return excused.length === 0 ? status : { ...status, excused };
}

function nextTransition(seen: RunFacts, counts: SiteCounts, context: GateContext): Transition {
  const { run, blockers } = seen;
  const { stage, revert } = run;
  const { facts, fleet, reconnecting } = context;
  if (revert !== undefined) {
    const restore = run.pauses.find(({ kind }) => kind === "restore");
    const isWaiting = restore !== undefined && isFromBackup(revert.term, run.rollout, facts);
    return isWaiting ? { status: { kind: "paused", why: restore } } : followRevert(run, revert, counts, context);
  }
  if (stage.kind === "completed" && !hasPause(run, "restore")) return { status: completedStatus(seen, counts, facts) };
  // Failures count during a pause too, but not after a restore, when the reports may be outdated.
  const isJudged = stage.kind === "rolling" && reconnecting === null && !hasPause(run, "restore");
  const verdict = isJudged ? (driveGate(run, stage.wave, counts, facts) ?? judgeWaves(seen, stage.wave, counts)) : null;
  const judged = verdict?.kind === "pause" ? afterFailures(run, verdict.because, context) : run;
  if (judged !== run) return { run: judged };
  const harm = isJudged ? findHarm(run, counts, fleet) : null;
  const paused = isJudged
    ? pausedWithoutPods(pausedForLostClaims(afterHarm(run, harm, facts.now), counts), verdict)
    : run;
  if (paused !== run) return { run: paused };
  if (blockers.length > 0) return { status: blockedStatus(seen, counts, facts) };
  if (reconnecting !== null)
    return { status: awaitedApproval(seen, counts, facts) ?? waitingForSites(reconnecting, run) };
  if (stage.kind === "preparing") return leavePreparing(run, counts, facts);
  if (harm !== null) return { status: statusOfHarm(harm, counts) };
  const next = stage.kind === "rolling" ? stage.wave + 1 : 0;
  const status = verdict?.kind === "wait" ? verdict.because : missingApproval(run, next);
  const isStuck = status === null ? next === run.plan.waves.length : status.kind === "quorum";
  const shown = (isStuck ? missingTakeovers(run, counts) : null) ?? status ?? silentWave(run, counts, fleet, facts.now);
  return shown === null ? { run: enterWave(run, next, facts.now) } : { status: shown };
}

/**
 * A run that needed only an approval before the hub started still needs it, whichever sites return.
 */
function awaitedApproval(seen: RunFacts, counts: SiteCounts, facts: BundleFacts): GateStatus | null {
  const { run } = seen;
  const { stage, phase } = run;
  if (stage.kind === "planned") return missingApproval(run, 0);
  if (stage.kind !== "rolling" || phase.kind !== "rolling" || phase.step !== "gating") return null;
  const verdict = driveGate(run, stage.wave, counts, facts) ?? judgeWaves(seen, stage.wave, counts);
  return verdict?.kind === "pass" ? missingApproval(run, stage.wave + 1) : null;
}

/** Waves pass without the sites whose takeover lacks an approval, but the run does not complete. */
function missingTakeovers(run: Run, counts: SiteCounts): GateStatus | null {
  if (!guardsTakeovers(run) || !counts.list(null, ["deferred"]).some(awaitsApproval)) return null;
  return { kind: "approval", wave: null, takeovers: true, given: [], needed: 1, notBy: run.startedBy ?? null };
}

function leavePreparing(run: Run, counts: SiteCounts, facts: BundleFacts): Transition {
  const { now } = facts;
  if (countByDrive(run, counts, facts) !== null) return { run: enterWave(run, 0, now) };
  const offline = tooManyOffline(run, counts);
  const verdict = offline === null ? readyGate(run, counts) : { kind: "pause" as const, because: offline };
  if (verdict.kind === "wait")
    return { status: (verdict.because.kind === "quorum" ? missingTakeovers(run, counts) : null) ?? verdict.because };
  return {
    run: verdict.kind === "pass" ? enterWave(run, 0, now) : withPause(run, { kind: "gate", verdict: verdict.because }),
  };
}

/**
 * The earlier waves are judged too. A reason to pause comes before a reason to wait, and an earlier
 * wave before a later one. For a blocked run, only failures matter.
 */
function judgeWaves({ run, blockers }: RunFacts, current: number, counts: SiteCounts): GateVerdict | null {
  const isBlocked = blockers.length > 0;
  const offline = isBlocked ? null : tooManyOffline(run, counts);
  if (offline !== null) return { kind: "pause", because: offline };
  const earlier = run.plan.waves.slice(0, current).map(({ name }, index): GateVerdict => {
    const failures = tooManyFailures({ index, name }, counts, run.spec);
    return failures === null ? passedGate(run, index, counts) : { kind: "pause", because: failures };
  });
  const verdicts = [...earlier, judgeOpenWave(run, current, counts)];
  const pauses = verdicts.flatMap((each) => (each.kind === "pause" ? [each.because] : []));
  // A wave that only pauses the run must not hide a later one whose failures would revert it.
  const because =
    pauses.find((each) => exceedsFailureRule(each, run)) ?? pauses.find((each) => !isBlocked || isFailure(each));
  if (because !== undefined) return { kind: "pause", because };
  return isBlocked ? null : (verdicts.find(({ kind }) => kind === "wait") ?? { kind: "pass" });
}

function judgeOpenWave(run: Run, index: number, counts: SiteCounts): GateVerdict {
  const wave = run.plan.waves[index];
  if (wave === undefined) return { kind: "pass" };
  const verdict = waveGate({ ...wave, index, soakSeconds: soakOf(run, wave) }, counts, run.spec);
  // The last wave protects no further sites, so it may pass even if it has no sites left.
  const isLast = index > 0 && index === run.plan.waves.length - 1;
  const isEmpty = verdict.kind === "pause" && verdict.because.kind === "nobody" && !verdict.because.unhealthyBefore;
  return isLast && isEmpty ? { kind: "pass" } : verdict;
}

/**
 * If an open wave cannot pass, there is no need to wait for its other sites once the failures
 * exceed the limit for the whole wave. Their share cannot get lower.
 */
function exceedsFailureRule(because: PauseReason, { spec }: Run): boolean {
  if (because.kind !== "cannotPass") return because.kind === "failures";
  return !because.broken && exceeds(because.failed.length, spec.failure.over, because.counted);
}

/** Reverts the run if its file asks for that after failures, and otherwise pauses it. */
function afterFailures(run: Run, because: PauseReason, { facts, fleet }: GateContext): Run {
  const { then } = run.spec.failure;
  if (!exceedsFailureRule(because, run) || then === "pause" || !hasSafeguard(run, "automaticRevert")) {
    return hasPause(run, "gate") ? run : withPause(run, { kind: "gate", verdict: because });
  }
  const isOfWave = then === "revertWave" && "wave" in because;
  const covers = isOfWave ? run.plan.waves.findIndex(({ name }) => name === because.wave) : "changed";
  return withRevert(run, { because, covers }, facts, fleet);
}

function blockedStatus(seen: RunFacts, counts: SiteCounts, facts: BundleFacts): GateStatus {
  const waiting = seen.blockers.find((blocker) => "status" in blocker);
  // A run that waits for a rollout in `after` can continue by itself, even if that rollout has
  // stopped the version.
  const isSelfEnding = (kind: string) => kind === "stopped" && waiting?.kind === "after";
  const [why, ...also] = seen.blockers.filter(isPausing).filter(({ kind }) => !isSelfEnding(kind));
  if (why === undefined) return waiting?.status as GateStatus;
  const finishing = counts.sample(null, ["applying", "verifying"]);
  const more = { ...(also.length > 0 && { also }), ...(finishing.count > 0 && { finishing }) };
  return { kind: "paused", why, ...more, ...sitesKeeping(seen.run, counts, facts) };
}

/** Lists the sites that stay on a reverted version because the revert does not cover them. */
function sitesKeeping({ target, rollout }: Run, counts: SiteCounts, { history }: BundleFacts) {
  const isReverted = stopsOf(history, versionKey(target), rollout).some(({ run }) => run.revert !== undefined);
  const keeping = isReverted ? counts.sample(null, ["succeeded"], ["out"]) : undefined;
  return keeping !== undefined && keeping.count > 0 ? { keeping } : {};
}

function followRevert(run: Run, revert: Revert, counts: SiteCounts, { facts }: GateContext): Transition {
  if (revert.finishedAt === undefined && counts.count(null, ["pending", ...UPDATING], ["rollback"]) === 0) {
    return { run: { ...run, revert: { ...revert, finishedAt: facts.now } } };
  }
  const left = counts.list(null, ["ineligible"], ["stays"]).map(({ site }) => site);
  const rolledBack = counts.count(null, ["reverted"], ["rollback"]);
  const unfinished = SITE_OUTCOMES.filter((outcome) => outcome !== "reverted");
  const behind = counts.sample(null, unfinished, ["rollback"]);
  const kind = revert.finishedAt === undefined ? "reverting" : "reverted";
  const figures = { back: rolledBack, of: rolledBack + behind.count + left.length, behind, left, jobs: revert.jobs };
  return { status: { kind, why: revert.because, ...figures, ...sitesKeeping(run, counts, facts) } };
}

function completedStatus({ run, blockers }: RunFacts, counts: SiteCounts, facts: BundleFacts): GateStatus {
  const healthy = counts.count(null, ["succeeded"]);
  const unfinished = SITE_OUTCOMES.filter((outcome) => outcome !== "succeeded" && !NEVER_COUNTED.has(outcome));
  const behind = counts.sample(null, unfinished);
  const isHeldBack = behind.count > 0 && blockers.some(isOfFleet);
  const stop = blockers.filter(isPausing).find(isStop);
  const byDrive = countByDrive(run, counts, facts);
  return {
    kind: "completed",
    healthy,
    of: healthy + behind.count,
    behind,
    ...(byDrive && { byDrive }),
    ...(isHeldBack && { fleetPaused: true }),
    ...(stop !== undefined && { stopped: stop, ...sitesKeeping(run, counts, facts) }),
  };
}
