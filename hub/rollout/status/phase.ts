import type { RunStatus } from "../../../shared/contract/api/run-status.ts";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { type GateStatus, reasonsOf } from "../model/gate-status.ts";
import { type Milestones, openWave, type Phase, type Run } from "../model/run.ts";
import { NO_SUCCESSOR } from "./api-status.ts";
import { blamesVersion, describePause, isPause, rowOf } from "./reasons.ts";

/**
 * Returns the run with the phase that shows this status, or the same object if the phase is
 * unchanged.
 */
export function withPhase(run: Run, status: GateStatus, now: number): Run {
  const phase = phaseOf(run, status, now);
  if (equalJson(identityOf(run.phase), identityOf(phase))) return run;
  const reached = milestoneOf(phase);
  const isFirst = reached !== null && run.milestones?.[reached] === undefined;
  return { ...run, phase, ...(isFirst && { milestones: { ...run.milestones, [reached]: now } }) };
}

function phaseOf(run: Run, status: GateStatus, now: number): Phase {
  const { stage, phase, superseded } = run;
  if (run.abort !== undefined)
    return { kind: "aborted", who: run.abort.who, reason: run.abort.reason, at: run.abort.at };
  if (superseded !== undefined && status.kind !== "completed")
    return { kind: "superseded", by: superseded.by ?? NO_SUCCESSOR, at: superseded.at };
  const [first] = reasonsOf(status);
  if (first !== undefined && isPause(first)) return { kind: "paused", because: first, since: now };
  if (status.kind === "reverting") return { kind: status.kind, because: status.why, since: now };
  if (status.kind === "reverted") return { kind: "reverted", because: status.why, at: run.revert?.finishedAt ?? now };
  if (stage.kind === "planned" || stage.kind === "completed") return stage;
  const wave = openWave(run);
  if (wave === null) return { kind: "preparing", since: now };
  const row = first && rowOf(first);
  const step = row && "step" in row ? row.step : "gating";
  const lastStep = phase.kind === "rolling" && phase.wave === wave ? phase.step : "opening";
  return { kind: "rolling", wave, step: step ?? lastStep, since: now };
}

/**
 * A phase lasts as long as people read the same about it. The kind of its reason cannot decide
 * that, because a migrated run does not tell a person's pause from a freeze, for example.
 */
function identityOf(phase: Phase): object {
  const because = "because" in phase ? [describePause(phase.because), phase.because.sites] : null;
  return { ...phase, because, since: null };
}

function milestoneOf(phase: Phase): keyof Milestones | null {
  if (phase.kind === "completed" || phase.kind === "reverted") return phase.kind;
  const isBlamed = phase.kind === "paused" && (phase.because.kind === "crashes" || blamesVersion(phase.because));
  return isBlamed || phase.kind === "reverting" || phase.kind === "aborted" ? "failed" : null;
}

/** Returns when the phase, or the current step of the phase, started. */
export function phaseSince({ phase, startedAt }: Pick<Run, "phase" | "startedAt">): number {
  return "since" in phase ? phase.since : "at" in phase ? phase.at : startedAt;
}

/** Returns the status of a run that was aborted or superseded. */
export function finalStatus({
  abort,
  superseded,
}: Pick<Run, "abort" | "superseded">): Extract<RunStatus, { kind: "aborted" | "superseded" }> {
  if (abort !== undefined) return { kind: "aborted", who: abort.who, reason: abort.reason };
  return { kind: "superseded", by: superseded?.by ?? NO_SUCCESSOR };
}
