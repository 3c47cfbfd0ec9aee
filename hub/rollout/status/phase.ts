import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import type { RunOutlook } from "../model/outlook.ts";
import { type Milestones, NO_SUCCESSOR, openWave, type Phase, type Run } from "../model/run.ts";
import { blamesVersion, describePause, isPause, rowOf } from "./reasons.ts";

/** Returns the run with the phase of this outlook, or the same object if it has that phase. */
export function withPhase(run: Run, outlook: RunOutlook, now: number): Run {
  const phase = phaseOf(run, outlook, now);
  if (isSamePhase(run.phase, phase)) return run;
  const { phaseBeforePause: before = run.phase, ...rest } = run;
  const next: Run =
    phase.kind === "paused"
      ? { ...rest, phase, phaseBeforePause: before }
      : { ...rest, phase: isSamePhase(before, phase) && lastsDuringPause(phase, outlook) ? before : phase };
  const reached = milestoneOf(phase);
  const isFirst = reached !== null && run.milestones?.[reached] === undefined;
  return isFirst ? { ...next, milestones: { ...run.milestones, [reached]: now } } : next;
}

/**
 * A pause stops the updates of sites, so they begin again afterwards. But a soak goes on, and so
 * does the wait for an approval or for offline sites.
 */
function lastsDuringPause(phase: Phase, { heldBy: [first] }: RunOutlook): boolean {
  return phase.kind === "rolling" ? phase.step !== "opening" : first?.kind === "takeovers";
}

function phaseOf(run: Run, { heldBy: [first], siteSummary }: RunOutlook, now: number): Phase {
  const { stage, superseded, revert } = run;
  if (run.abort !== undefined)
    return { kind: "aborted", who: run.abort.who, reason: run.abort.reason, at: run.abort.at };
  if (superseded !== undefined && siteSummary.completion === undefined)
    return { kind: "superseded", by: superseded.by ?? NO_SUCCESSOR, at: superseded.at };
  if (first !== undefined && isPause(first)) return { kind: "paused", because: first, since: now };
  if (revert !== undefined) {
    const { because, finishedAt } = revert;
    return finishedAt === undefined
      ? { kind: "reverting", because, since: now }
      : { kind: "reverted", because, at: finishedAt };
  }
  if (stage.kind === "planned" || stage.kind === "completed") return stage;
  const wave = openWave(run);
  if (wave === null) return { kind: "preparing", since: now };
  const row = first && rowOf(first);
  const step = row && "step" in row ? row.step : "gating";
  const last = run.phaseBeforePause ?? run.phase;
  const lastStep = last.kind === "rolling" && last.wave === wave ? last.step : "opening";
  return { kind: "rolling", wave, step: step ?? lastStep, since: now };
}

function isSamePhase(one: Phase, other: Phase): boolean {
  return equalJson(identityOf(one), identityOf(other));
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
