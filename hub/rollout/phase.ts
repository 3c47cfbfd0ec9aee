import { assertNever } from "../../shared/errors.ts";
import type { PauseReason } from "../common/contract/run-status.ts";
import type { ResumePoint, Rollback, Run } from "./run.ts";
import { type Phase } from "./run.ts";

/** Index of the wave that is open, also while the run is paused; null if no wave is. */
export function openWave({ phase }: Pick<Run, "phase">): number | null {
  if (phase.kind === "rolling") return phase.wave;
  if (phase.kind !== "paused" || phase.resume.before !== undefined || phase.resume.to !== undefined) return null;
  return phase.resume.wave;
}

/** Null unless the run sends sites back to what they ran before, or has done so. */
export function rollbackOf({ phase }: Pick<Run, "phase">): Rollback | null {
  if (phase.kind === "superseded") return phase.rollback ?? null;
  return phase.kind === "reverting" || phase.kind === "reverted" ? phase : null;
}

export function isRollback(run: Pick<Run, "phase">): boolean {
  return rollbackOf(run) !== null;
}

/** `revertAll` or `revertWave` started it. */
export function isAutomatic({ because }: Pick<Rollback, "because">): boolean {
  return because.kind === "failures" || because.kind === "cannotPass";
}

/** The run takes no more steps. */
export function isOver(run: Pick<Run, "phase">): boolean {
  return run.phase.kind === "aborted" || (run.phase.kind === "superseded" && !isRollback(run));
}

/** Opens the wave with this index, or completes the run if there is none. */
export function enterWave(run: Run, wave: number, now: number): Run {
  if (wave >= run.plan.waves.length) return { ...run, phase: { kind: "completed", at: now } };
  return { ...run, phase: { kind: "rolling", wave, step: "opening", since: now } };
}

export function pauseRun(run: Run, because: PauseReason, resume: ResumePoint, now: number): Run {
  return { ...run, phase: { kind: "paused", because, resume, since: now } };
}

/** Start of the phase, or of its step. */
export function phaseSince({ phase, startedAt }: Pick<Run, "phase" | "startedAt">): number {
  switch (phase.kind) {
    case "planned":
      return startedAt;
    case "preparing":
    case "rolling":
    case "paused":
    case "reverting":
      return phase.since;
    case "completed":
    case "reverted":
    case "aborted":
    case "superseded":
      return phase.at;
    default:
      return assertNever(phase);
  }
}

/** A restored hub pauses also the runs that had ended. They keep their place and their result. */
export function phaseBeforeRestore({ phase }: Pick<Run, "phase">): Phase {
  return phase.kind === "paused" ? (phase.resume.to ?? phase) : phase;
}
