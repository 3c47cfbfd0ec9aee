import { SITE_OUTCOMES } from "../../shared/documents/rollout.ts";
import type { PauseReason, RunStatus } from "../common/contract/run-status.ts";
import { exceeds } from "../common/waves/percent.ts";
import type { Fleet } from "../fleet/site.ts";
import { isPausedWithFleet } from "./fleet-pause.ts";
import { readyGate } from "./gates/ready-gate.ts";
import { missingApproval, startBlocker } from "./gates/start-gate.ts";
import {
  type GateVerdict,
  NEVER_COUNTED,
  soakOf,
  tooManyFailures,
  tooManyOffline,
  waveGate,
} from "./gates/wave-gate.ts";
import { enterWave, pauseRun } from "./phase.ts";
import { mostCommonTarget, startRollback } from "./rollback.ts";
import type { Phase, Run } from "./run.ts";
import type { SiteEvaluator } from "./site-evaluator.ts";
import { UPDATING } from "./sites/outcome.ts";
import { preparesFirst } from "./sites/readiness.ts";
import type { SiteCounts } from "./sites/site-counts.ts";

/** The run in its next phase, or the status in which it waits. */
type Transition = { run: Run; status?: never } | { run?: Run; status: RunStatus };

/**
 * Moves the run on through as many gates as the reports allow, and returns what it waits for then.
 */
export function passGates(evaluator: SiteEvaluator): RunStatus {
  for (;;) {
    evaluator.addNewSites();
    const { run, status } = nextTransition(evaluator);
    if (run !== undefined) evaluator.update(run);
    if (status !== undefined) return status;
  }
}

function nextTransition({ run, counts, fleet, now }: SiteEvaluator): Transition {
  const { phase } = run;
  switch (phase.kind) {
    case "planned":
      return leavePlanned(run, now);
    case "preparing":
      return leavePreparing(run, counts, now);
    case "rolling":
      return leaveWave(run, phase, counts, fleet, now);
    case "paused":
      return { status: pausedStatus(phase.because, counts) };
    case "reverting": {
      if (counts.count(null, ["pending", ...UPDATING], ["back"]) > 0) return { status: rollbackStatus(phase, counts) };
      const { since: _, ...rollback } = phase;
      return { run: { ...run, phase: { ...rollback, kind: "reverted", at: now } } };
    }
    case "reverted":
      if (phase.forNewSites !== undefined) return { status: rollbackStatus(phase, counts) };
      return { run: { ...run, phase: { ...phase, forNewSites: mostCommonTarget(run, fleet) } } };
    case "completed":
      return { status: completedStatus(run, counts) };
    case "aborted":
    case "superseded":
      return { status: finalStatus(phase) };
  }
}

function leavePlanned(run: Run, now: number): Transition {
  const blocker = startBlocker(run, now);
  if (blocker !== null) return { status: blocker };
  const begun: Run = { ...run, begunAt: now };
  return {
    run: preparesFirst(run) ? { ...begun, phase: { kind: "preparing", since: now } } : enterWave(begun, 0, now),
  };
}

function leavePreparing(run: Run, counts: SiteCounts, now: number): Transition {
  const offline = tooManyOffline(run, counts);
  const verdict = offline === null ? readyGate(run, counts) : { kind: "pause" as const, because: offline };
  if (verdict.kind === "wait") return { status: verdict.because };
  if (verdict.kind === "pass") return { run: enterWave(run, 0, now) };
  return { run: pauseRun(run, verdict.because, { wave: 0, before: "preparing" }, now) };
}

function leaveWave(
  run: Run,
  phase: Extract<Phase, { kind: "rolling" }>,
  counts: SiteCounts,
  fleet: Fleet,
  now: number,
): Transition {
  const verdict = judgeWaves(run, phase.wave, counts);
  if (verdict.kind === "pause") return { run: stop(run, phase.wave, verdict.because, fleet, now) };
  const status = verdict.kind === "wait" ? verdict.because : missingApproval(run, phase.wave + 1);
  if (status === null) return { run: enterWave(run, phase.wave + 1, now) };
  const step = STEP[status.kind];
  return step === phase.step ? { status } : { status, run: { ...run, phase: { ...phase, step, since: now } } };
}

const STEP = { moving: "opening", soaking: "soaking", quorum: "gating", approval: "gating" } as const;

/** Failures in earlier waves stop the run too. */
function judgeWaves(run: Run, current: number, counts: SiteCounts): GateVerdict {
  const offline = tooManyOffline(run, counts);
  if (offline !== null) return { kind: "pause", because: offline };
  for (const [index, { name }] of run.plan.waves.slice(0, current).entries()) {
    const failures = tooManyFailures({ index, name }, counts, run.spec);
    if (failures !== null) return { kind: "pause", because: failures };
  }
  const wave = run.plan.waves[current];
  if (wave === undefined) return { kind: "pass" };
  return waveGate({ ...wave, index: current, soakSeconds: soakOf(run, wave) }, counts, run.spec);
}

/**
 * Starts a rollback if the file asks for one after failures; else pauses. A return to an older
 * version only pauses.
 */
function stop(run: Run, wave: number, because: PauseReason, fleet: Fleet, now: number): Run {
  const { then, over } = run.spec.failure;
  // The other sites of a wave that cannot pass need not end first: the share cannot get lower.
  const hasFailed =
    because.kind === "failures" ||
    (because.kind === "cannotPass" && exceeds(because.failed.length, over, because.counted));
  if (!hasFailed || then === "pause" || run.back) return pauseRun(run, because, { wave }, now);
  const failedWave = run.plan.waves.findIndex(({ name }) => name === because.wave);
  return startRollback(run, fleet, { wave: then === "revertWave" ? failedWave : null, because }, now);
}

/** A pause takes back what sites have not accepted. The others may finish. */
function pausedStatus(why: PauseReason, counts: SiteCounts): RunStatus {
  const finishing = counts.sample(null, ["applying", "verifying", "deferred"]);
  return { kind: "paused", why, ...(finishing.count > 0 && { finishing }) };
}

function rollbackStatus(
  { kind, because, jobs }: Extract<Phase, { kind: "reverting" | "reverted" }>,
  counts: SiteCounts,
): RunStatus {
  const left = counts.list(null, ["ineligible"], ["stays"]);
  const back = counts.count(null, ["reverted"], ["back"]);
  const notBack = SITE_OUTCOMES.filter((outcome) => outcome !== "reverted");
  const behind = counts.sample(null, notBack, ["back"]);
  const of = back + behind.count + left.length;
  return { kind, why: because, back, of, behind, left: left.map(({ site }) => site), jobs };
}

function completedStatus(run: Run, counts: SiteCounts): RunStatus {
  const healthy = counts.count(null, ["succeeded"]);
  const unfinished = SITE_OUTCOMES.filter((outcome) => outcome !== "succeeded" && !NEVER_COUNTED.has(outcome));
  const behind = counts.sample(null, unfinished);
  const isHeldBack = behind.count > 0 && isPausedWithFleet(run);
  return { kind: "completed", healthy, of: healthy + behind.count, behind, ...(isHeldBack && { fleetPaused: true }) };
}

export function finalStatus(phase: Extract<Phase, { kind: "aborted" | "superseded" }>): RunStatus {
  return phase.kind === "superseded"
    ? { kind: "superseded", by: phase.by }
    : { kind: "aborted", who: phase.who, reason: phase.reason };
}
