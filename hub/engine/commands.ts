import { AppError } from "../../shared/errors.ts";
import { isVerbAllowed, type RunVerb, type Verb } from "../../shared/run-verbs.ts";
import type { PauseReason } from "../common/contract/run-status.ts";
import type { Run } from "../rollout/run.ts";
import { hasStarted, updatingSameSites } from "../rollout/run-order.ts";
import { isAlreadyDone, refusalReason, runAction } from "../rollout/verb-rules.ts";
import { notice } from "../store/notice.ts";
import type { Batch } from "../store/store.ts";
import { stoppedBy } from "../views/fleet-pause.ts";
import type { RunCommand } from "../views/snapshot.ts";
import type { AuditedCommand } from "./audit-entries.ts";
import type { DecisionInput } from "./decide.ts";
import type { EngineState } from "./engine-state.ts";
import { restartRollout } from "./rollout-changes.ts";

export interface PlannedCommand {
  /** Null where the command was carried out before, and is repeated because its answer was lost. */
  input: DecisionInput | null;
  /** To be stored with the decision. */
  more?: Batch;
  /** The resulting run, once the decision is stored. Throws the reason if none started. */
  result(): Run;
}

/**
 * What a command of a person does, by the state as it is now. Throws `not-found` for an unknown
 * run, and `usage` with the reason where the run does not allow the verb.
 */
export function planCommand(command: RunCommand, state: EngineState, now: number): PlannedCommand {
  const archived = state.archive.get(command.run);
  if (archived !== undefined) {
    throw new AppError("usage", `rollout ${archived.rollout} has a newer run`, { where: archived.id });
  }
  const run = state.runs.get(command.run);
  if (run === undefined) throw new AppError("not-found", `there is no run ${command.run}`);
  const { verb } = command;
  if (verb === "pause" && stoppedBy(run, state.meta.paused) !== undefined) return planOwnPause(run, command, now);
  return verb === "start" ? planStart(run, command, state) : planVerb(run, { ...command, verb }, state);
}

function planVerb(run: Run, command: RunCommand & { verb: RunVerb }, state: EngineState): PlannedCommand {
  const action = runAction(command);
  if (isAlreadyDone(run, action)) return { input: null, result: () => run };
  const refusal = refusalReason(run, action) ?? conflictingRun(run, action.kind, state.runs);
  if (refusal !== null) throw new AppError("usage", refusal, { where: run.id });
  return {
    input: { inputs: new Map([[run.id, [action]]]), command: auditedCommand(command) },
    more: endRestoredPause(action.kind, state),
    result: () => state.runs.get(run.id) ?? run,
  };
}

/** The fleet's pause has stopped the run. With a reason of its own, it stays paused after that. */
function planOwnPause(run: Run, command: RunCommand, now: number): PlannedCommand {
  const { who, reason } = command;
  const paused = withPauseReason(run, { kind: "person", who, reason }, now);
  return {
    input: { repaused: [paused], command: auditedCommand(command) },
    more: { notices: [notice(now, "run", `${run.id} paused: by ${who}: ${reason}`, { who })] },
    result: () => paused,
  };
}

export function withPauseReason(run: Run, because: PauseReason, since: number): Run {
  return run.phase.kind === "paused" ? { ...run, phase: { ...run.phase, because, since } } : run;
}

/** Runs the version of the rollout's file again, in a new run. */
function planStart(run: Run, command: RunCommand, state: EngineState): PlannedCommand {
  const { who, reason } = command;
  const { rollout } = run;
  const lastRun = () => [...state.runs.values()].findLast((other) => other.rollout === rollout) ?? run;
  const last = lastRun();
  const isOwn = (started: Run) => started.startedBy === who && started.reason === reason;
  if (isOwn(last) && (last.id !== run.id || !isVerbAllowed("start", last.phase.kind))) {
    return { input: null, result: () => last };
  }
  if (last.id !== run.id) {
    throw new AppError("usage", `rollout ${rollout} has a newer run: ${last.id}`, { where: run.id });
  }
  return {
    input: { changes: [restartRollout(last, { who, reason }, state)], command: auditedCommand(command) },
    more: endRestoredPause("start", state),
    result: () => {
      const started = lastRun();
      if (started.id !== last.id) return started;
      const refused = state.rollouts.get(rollout)?.refused;
      throw new AppError("usage", `rollout ${rollout} does not start: ${refused}`, { where: rollout });
    },
  };
}

function auditedCommand({ verb, run, site, who, reason, origin }: RunCommand): AuditedCommand {
  const result = site === undefined ? {} : { result: `${site} is taken out of the run` };
  return { action: verb, target: `run ${run}`, who, reason, origin, ...result };
}

const ENDS_RESTORED_PAUSE: ReadonlySet<Verb> = new Set<Verb>(["resume", "promote", "retry", "revert", "start"]);

/**
 * After a restore, the first verb that lets a run continue ends the pause for everything but the
 * paused runs. Throws `unreachable` before the whole fleet repository was read: rollouts that were
 * stopped since the copy was made would start from it.
 */
export function endRestoredPause(
  verb: Verb,
  { meta, rolloutFiles, rollouts }: Pick<EngineState, "meta" | "rolloutFiles" | "rollouts">,
): Batch {
  if (meta.restored === null || !ENDS_RESTORED_PAUSE.has(verb)) return {};
  const isUnread = [...rollouts.values()].some(({ refused }) => refused?.startsWith("unreachable: ") === true);
  if (rolloutFiles !== null && !isUnread) return { meta: { ...meta, restored: null } };
  throw new AppError("unreachable", "this hub was restored, and has not read the whole fleet repository since", {
    fix: "try again in a moment",
  });
}

/** A run that updates nothing now may only do so again while no other rollout updates its sites. */
function conflictingRun(run: Run, verb: Verb, runs: ReadonlyMap<string, Run>): string | null {
  if (hasStarted(run) || (verb !== "revert" && verb !== "retry")) return null;
  const other = updatingSameSites(run, runs);
  if (other === null) return null;
  return `run ${other.run} of rollout ${other.rollout} is updating ${other.site}: wait until it ends, or abort it`;
}
