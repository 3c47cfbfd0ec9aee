import type { RunStatus } from "../../../shared/api/run-status.ts";
import { equalJson } from "../../../shared/documents/canonical-json.ts";
import type { GateStatus } from "../model/gate-status.ts";
import { blamesVersion, type Milestones, openWave, type Phase, type Run } from "../model/run.ts";
import { apiReason, NO_SUCCESSOR } from "./api-status.ts";

const STEPS = { moving: "opening", soaking: "soaking", quorum: "gating", approval: "gating" } as const;

/**
 * Returns the run with the phase that shows this status, or the same object if the phase is
 * unchanged.
 */
export function withPhase(run: Run, status: GateStatus, now: number): Run {
  const [before, phase] = [run.phase, phaseOf(run, status, now)];
  const isSame =
    "since" in before && "since" in phase
      ? equalJson(before, { ...phase, since: before.since })
      : equalJson(before, phase);
  if (isSame) return run;
  const reached = milestoneOf(phase, status);
  const isFirst = reached !== null && run.milestones?.[reached] === undefined;
  return { ...run, phase, ...(isFirst && { milestones: { ...run.milestones, [reached]: now } }) };
}

function phaseOf(run: Run, status: GateStatus, now: number): Phase {
  const { stage, phase, superseded } = run;
  if (run.abort !== undefined)
    return { kind: "aborted", who: run.abort.who, reason: run.abort.reason, at: run.abort.at };
  if (superseded !== undefined && status.kind !== "completed")
    return { kind: "superseded", by: superseded.by ?? NO_SUCCESSOR, at: superseded.at };
  if (status.kind === "paused") return { kind: "paused", because: apiReason(status.why), since: now };
  if (status.kind === "reverting") return { kind: status.kind, because: status.why, since: now };
  if (status.kind === "reverted") return { kind: "reverted", because: status.why, at: run.revert?.finishedAt ?? now };
  if (stage.kind === "planned" || stage.kind === "completed") return stage;
  const wave = openWave(run);
  if (wave === null) return { kind: "preparing", since: now };
  // No gate is evaluated while a hub waits for its sites after a start.
  const isJudged = status.kind in STEPS && !("returning" in status);
  const lastStep = phase.kind === "rolling" && phase.wave === wave ? phase.step : "opening";
  const step = "broken" in status || "harm" in status ? "gating" : STEPS[status.kind as keyof typeof STEPS];
  return { kind: "rolling", wave, step: isJudged ? step : lastStep, since: now };
}

function milestoneOf(phase: Phase, status: GateStatus): keyof Milestones | null {
  if (phase.kind === "completed" || phase.kind === "reverted") return phase.kind;
  if (phase.kind === "paused") return status.kind === "paused" && blamesVersion(status.why) ? "failed" : null;
  return phase.kind === "reverting" || phase.kind === "aborted" ? "failed" : null;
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
