import { isVerbAllowed } from "../../shared/run-verbs.ts";
import type { PauseReason } from "../common/contract/run-status.ts";
import type { Fleet } from "../fleet/site.ts";
import { resetWithdrawn, suspendedRun } from "./after-restore.ts";
import { isPausedWithFleet } from "./fleet-pause.ts";
import { enterWave, isOver, openWave, pauseRun } from "./phase.ts";
import { startRollback, supersededPhase } from "./rollback.ts";
import type { Effect, ResumePoint, Run, RunAction, RunInput } from "./run.ts";
import { pendingProgress, type SiteProgress } from "./sites/site-progress.ts";
import { canRetry, isAlreadyDone, refusalReason, withApproval } from "./verb-rules.ts";

interface Applied {
  run: Run;
  notices: Effect[];
}

/** An input that the phase does not allow changes nothing: it may come late. */
export function applyInput(run: Run, input: RunInput, fleet: Fleet, now: number): Applied {
  switch (input.kind) {
    case "file":
      // A deleted file pauses the run too: it must not release the sites.
      return unnoticed(paused(run, { kind: "file", words: input.words }, now));
    case "inheritedPause":
      return unnoticed(paused(run, input.because, now));
    case "fleetPause":
      return unnoticed(withFleetPause(run, input.pause, now));
    case "superseded":
      return unnoticed(isOver(run) ? run : { ...run, phase: supersededPhase(run, input.by, now) });
    case "queue":
      return unnoticed({ ...run, behind: input.behind });
    case "promoted":
      return unnoticed(withPromotion(run, input, now));
    default:
      if (refusalReason(run, input) !== null || isAlreadyDone(run, input)) return unnoticed(run);
      return applyAction(run, input, fleet, now);
  }
}

function applyAction(run: Run, action: RunAction, fleet: Fleet, now: number): Applied {
  const { who, reason } = action;
  switch (action.kind) {
    case "pause":
      return unnoticed(paused(run, { kind: "person", who, reason }, now));
    case "resume":
      return noticed(resumed(run, fleet, now), action, `${run.id} resumed`);
    case "approve": {
      const approved = withApproval(run, action, now);
      const wave = action.wave === undefined ? "the first wave" : `wave ${action.wave}`;
      return approved === run ? unnoticed(run) : noticed(approved, action, `${run.id}: ${wave} approved`);
    }
    case "promote": {
      const promoted = enterWave(run, (openWave(run) ?? -1) + 1, now);
      const isPaused = run.phase.kind === "paused";
      return noticed(isPaused ? resetWithdrawn(promoted, fleet, now) : promoted, action, `${run.id} promoted`);
    }
    case "skip": {
      const before = run.sites.get(action.site);
      if (before === undefined || before.outcome === "skipped") return unnoticed(run);
      const skipped = { ...pendingProgress(before.wave, now), outcome: "skipped" as const };
      const sites = run.sites.with([[action.site, skipped]]);
      return noticed({ ...run, sites }, action, `${run.id}: ${action.site} skipped`);
    }
    case "retry":
      return retried(run, action, fleet, now);
    case "revert":
      return unnoticed(startRollback(run, fleet, { wave: null, because: { kind: "person", who, reason } }, now));
    case "abort":
      return unnoticed({ ...run, phase: { kind: "aborted", who, reason, at: now } });
  }
}

function withFleetPause(before: Run, fleetPause: Run["fleetPause"], now: number): Run {
  const { fleetPause: _, ...run } = before;
  if (fleetPause === undefined) return run;
  const [marked, { who, reason }] = [{ ...run, fleetPause }, fleetPause];
  return isPausedWithFleet(marked) ? paused(marked, { kind: "person", who, reason }, now) : marked;
}

/** A run that has not begun waits again. One that has begun pauses. */
function withPromotion(run: Run, { rollout, at }: Extract<RunInput, { kind: "promoted" }>, now: number): Run {
  const { [rollout]: _, ...others } = run.promoted ?? {};
  if (at !== null) return { ...run, promoted: { ...others, [rollout]: at } };
  const waiting = { ...run, promoted: others };
  if (run.phase.kind === "planned" || run.back) return waiting;
  const reason = `it has taken ${run.target.version} back`;
  return paused(waiting, { kind: "person", who: `rollout ${rollout}`, reason }, now);
}

function retried(run: Run, action: RunAction, fleet: Fleet, now: number): Applied {
  const failed = [...run.sites].filter(([, progress]) => canRetry(progress));
  const reset = failed.map(([site, { wave, notReady }]): [string, SiteProgress] => [
    site,
    { ...pendingProgress(wave, now), ...(notReady === true ? { askedAgain: now } : { retriedAt: now }) },
  ]);
  const after = { ...run, sites: run.sites.with(reset) };
  const words = `${run.id}: retry of ${failed.map(([site]) => site).join(", ")}`;
  return noticed(run.phase.kind === "paused" ? resumed(after, fleet, now) : after, action, words);
}

/** Phases and failures have notices of their own. */
function unnoticed(run: Run): Applied {
  return { run, notices: [] };
}

function noticed(run: Run, { who, reason }: RunAction, what: string): Applied {
  return { run, notices: [{ kind: "notice", words: `${what} by ${who}: ${reason}`, site: null, code: null, who }] };
}

/**
 * The gates are checked again: if the failures that paused the run are still there, it pauses at
 * once.
 */
function resumed(run: Run, fleet: Fleet, now: number): Run {
  const suspended = suspendedRun(run);
  if (suspended !== null) return resetWithdrawn(suspended.original, fleet, now);
  const wave = openWave(run);
  if (wave !== null) return resetWithdrawn(enterWave(run, wave, now), fleet, now);
  const wasPreparing = run.phase.kind === "paused" && run.phase.resume.before === "preparing";
  return { ...run, phase: wasPreparing ? { kind: "preparing", since: now } : { kind: "planned" } };
}

/** A run that is paused or has ended stays as it is. */
function paused(run: Run, because: PauseReason, now: number): Run {
  const { phase } = run;
  if (!isVerbAllowed("pause", phase.kind)) return run;
  const before = phase.kind === "preparing" ? phase.kind : "planned";
  const resume: ResumePoint = phase.kind === "rolling" ? { wave: phase.wave } : { wave: 0, before };
  return pauseRun(run, because, resume, now);
}
