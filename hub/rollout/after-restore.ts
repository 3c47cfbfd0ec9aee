import type { PauseReason } from "../common/contract/run-status.ts";
import type { Fleet } from "../fleet/site.ts";
import type { Run, RunInput, SettledPhase } from "./run.ts";
import { currentAssignment, isTakenOver } from "./sites/outcome.ts";
import { pendingProgress, type SiteProgress } from "./sites/site-progress.ts";

/** A restored hub does not know what its runs did since the backup, so each waits for a person. */

const HUB = "hub";

/**
 * Pauses a run that opens no more waves, and keeps its phase to resume it. `pauseInputs` pauses the
 * others.
 */
export function suspendSettled(run: Run, words: string, now: number): Run {
  const { phase } = run;
  if (!isSettled(phase)) return run;
  const because: PauseReason = { kind: "person", ...byHub(run, words) };
  return { ...run, phase: { kind: "paused", because, resume: { wave: 0, to: phase }, since: now } };
}

/** `before`: the inputs of the same step. A commit that repairs a file resumes its run. */
export function pauseInputs(run: Run, words: string, before: readonly RunInput[]): RunInput[] {
  const { kind } = run.phase;
  const isMoving = kind === "planned" || kind === "preparing" || kind === "rolling";
  return isMoving || before.some((input) => input.kind === "resume") ? [{ kind: "pause", ...byHub(run, words) }] : [];
}

export interface SuspendedRun {
  /** The run as it was before. */
  original: Run;
  reason: PauseReason;
}

/** Null if the run is not suspended. */
export function suspendedRun(run: Run): SuspendedRun | null {
  const { phase } = run;
  if (phase.kind !== "paused" || phase.resume.to === undefined) return null;
  return { original: { ...run, phase: phase.resume.to }, reason: phase.because };
}

/**
 * When a run resumes, sites whose assignment the restored hub withdrew wait for it again, at the
 * pace of the run.
 */
export function resetWithdrawn(run: Run, fleet: Fleet, now: number): Run {
  const withdrawn = [...run.sites].filter(([site, progress]) => {
    const member = fleet.get(site);
    if (member === undefined || progress.assignedAt === null || progress.outcome === "timedOut") return false;
    return currentAssignment(run, member, progress) === undefined && !isTakenOver(run, member, progress);
  });
  if (withdrawn.length === 0) return run;
  const reset = withdrawn.map(([site, progress]): [string, SiteProgress] => [
    site,
    { ...progress, ...pendingProgress(progress.wave, now) },
  ]);
  return { ...run, sites: run.sites.with(reset) };
}

export function isPausedByRestore({ phase }: Run): boolean {
  return phase.kind === "paused" && phase.because.kind === "person" && phase.because.who === HUB;
}

function isSettled(phase: Run["phase"]): phase is SettledPhase {
  return phase.kind === "completed" || phase.kind === "reverting" || phase.kind === "reverted";
}

function byHub({ rollout }: Run, words: string): { who: string; reason: string } {
  return { who: HUB, reason: `${words}; to continue, run \`skerry rollout resume ${rollout}\`` };
}
