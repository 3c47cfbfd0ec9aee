import type { PauseReason, RunStatus } from "../common/contract/run-status.ts";
import type { Fleet } from "../fleet/site.ts";
import { type SuspendedRun, suspendedRun } from "./after-restore.ts";
import { applyInput } from "./apply-input.ts";
import { effectsAt, noticesOf } from "./effects.ts";
import { finalStatus, passGates } from "./pass-gates.ts";
import { isRollback } from "./phase.ts";
import { type ReconnectStatus, waitingForSites } from "./reconnect-status.ts";
import type { Effect, Milestones, Phase, Run, RunInput } from "./run.ts";
import { type PreviousStep, SiteEvaluator } from "./site-evaluator.ts";
import type { SiteCounts } from "./sites/site-counts.ts";

export interface Step {
  /** The same object if nothing changed. */
  run: Run;
  effects: Effect[];
  status: RunStatus;
  /** For the next step; null if there is none. */
  counts: SiteCounts | null;
}

/**
 * One decision about a run, as a pure function. A second step at the same time changes nothing
 * more, whether the effects of the first are done or not. With `previous` a step costs what
 * changed, and without it the size of the run; the decision is the same.
 *
 * A completed run keeps taking steps: sites that were offline, or joined, still get its target
 * until a newer run supersedes it. The step that aborts or supersedes a run is its last, unless its
 * rollback goes on.
 *
 * While the hub waits for sites that are `reconnecting`, a step takes inputs, but it opens no wave
 * and assigns nothing. `previous` must then come from a step that waited too.
 */
export function step(
  run: Run,
  fleet: Fleet,
  inputs: readonly RunInput[],
  now: number,
  previous?: PreviousStep,
  reconnecting: ReconnectStatus | null = null,
): Step {
  if (run.phase.kind === "aborted" || (run.phase.kind === "superseded" && !isRollback(run))) {
    return { run, effects: [], status: finalStatus(run.phase), counts: null };
  }
  const suspended = suspendedRun(run);
  if (suspended !== null) return stepSuspended({ run, ...suspended }, fleet, inputs, now, reconnecting);
  const evaluator = new SiteEvaluator(run, fleet, now, previous, reconnecting === null);
  const notices: Effect[] = [];
  for (const input of inputs) {
    const applied = applyInput(evaluator.run, input, fleet, now);
    evaluator.update(applied.run);
    notices.push(...applied.notices);
  }
  const waits = reconnecting !== null && OPENS_WAVES.has(evaluator.run.phase.kind);
  const status = waits ? waitingForSites(reconnecting, evaluator.run) : passGates(evaluator);
  notices.push(...noticesOf(run, evaluator.run));
  // A restored hub has withdrawn what it assigned before, and must not repeat it yet.
  const effects = effectsOf(evaluator).filter(({ kind }) => reconnecting === null || kind !== "assign");
  const after = withMilestones(run, evaluator.run, now);
  return { run: after, effects: [...effects, ...notices], status, counts: evaluator.counts };
}

const OPENS_WAVES: ReadonlySet<Phase["kind"]> = new Set(["planned", "preparing", "rolling"]);

/** A run that a restored hub suspended changes only by a person's action, or by a newer run. */
function stepSuspended(
  { run, original, reason }: SuspendedRun & { run: Run },
  fleet: Fleet,
  [input, ...rest]: readonly RunInput[],
  now: number,
  reconnecting: ReconnectStatus | null,
): Step {
  if (input === undefined) return { run, effects: [], status: { kind: "paused", why: reason }, counts: null };
  const applied = applyInput(run, input, fleet, now);
  const notices = [...noticesOf(run, applied.run), ...applied.notices];
  const { phase } = applied.run;
  if (phase.kind === "aborted" || phase.kind === "superseded") {
    const evaluator = new SiteEvaluator(original, fleet, now, undefined, false);
    evaluator.update({ ...evaluator.run, phase });
    const effects = [...effectsOf(evaluator), ...notices];
    return { run: evaluator.run, effects, status: finalStatus(phase), counts: null };
  }
  const next = step(applied.run, fleet, rest, now, undefined, reconnecting);
  return { ...next, effects: [...next.effects, ...notices] };
}

/** Of the sites that were evaluated, and of those whose effects the hub has not carried out yet. */
function effectsOf({ run, counts, fleet, evaluated }: SiteEvaluator): Effect[] {
  const indexes =
    evaluated === null
      ? Array.from({ length: run.sites.size }, (_, index) => index)
      : [...new Set([...evaluated, ...counts.unsettled])].toSorted((a, b) => a - b);
  const unsettled = new Set<number>();
  const effects: Effect[] = [];
  for (const index of indexes) {
    const ofSite = effectsAt(run, index, fleet);
    if (ofSite.length > 0) unsettled.add(index);
    effects.push(...ofSite);
  }
  counts.unsettled = unsettled;
  return effects;
}

/** These show that the version does not work. Others say that too few sites can be seen. */
const FAILURES: ReadonlySet<PauseReason["kind"]> = new Set(["failures", "cannotPass"]);

/** The run after a step, with what it reached in this step. */
function withMilestones(before: Run, after: Run, now: number): Run {
  const reached = before.phase === after.phase ? null : milestoneOf(after.phase);
  if (reached === null || after.milestones?.[reached] !== undefined) return after;
  return { ...after, milestones: { ...after.milestones, [reached]: now } };
}

function milestoneOf(phase: Phase): keyof Milestones | null {
  switch (phase.kind) {
    case "completed":
    case "reverted":
      return phase.kind;
    case "reverting":
    case "aborted":
      return "failed";
    case "paused":
      return FAILURES.has(phase.because.kind) ? "failed" : null;
    default:
      return null;
  }
}
