import { AppError } from "../../shared/errors.ts";
import { isVerbAllowed } from "../../shared/run-verbs.ts";
import type { PauseReason } from "../common/contract/run-status.ts";
import { isPausedByRestore, suspendedRun } from "../rollout/after-restore.ts";
import { pausesOf } from "../rollout/fleet-pause.ts";
import type { Run, RunAction } from "../rollout/run.ts";
import { describePause } from "../rollout/run-status.ts";
import { notice } from "../store/notice.ts";
import type { Batch, Freeze, Meta, PauseEntry } from "../store/store.ts";
import { entryOf, isInEffect, isSameEntry, stoppedBy } from "../views/fleet-pause.ts";
import type { FleetCommand, FleetCommandResult } from "../views/snapshot.ts";
import { endRestoredPause, withPauseReason } from "./commands.ts";
import type { DecisionInput } from "./decide.ts";
import type { EngineState } from "./engine-state.ts";
import { describeDates, freezesAt, pausesAt, withFreeze } from "./freezes.ts";

type State = Pick<EngineState, "runs" | "rollouts" | "rolloutFiles" | "meta">;
type Signature = Pick<RunAction, "who" | "reason">;

interface PauseChange {
  input: DecisionInput;
  more: Batch;
}

/** What the fleet is to have after a command. */
interface Wanted {
  by: readonly PauseEntry[];
  freezes: readonly Freeze[];
  /** It stops all runs, also those that a person has resumed during the pause. */
  added?: PauseEntry | undefined;
  /** Of a freeze, for the event log and the audit log. */
  what?: string;
  cancelled?: readonly Freeze[];
}

/**
 * Pauses or resumes all rollouts. `resume` continues only what the pause of the fleet stopped: a
 * run that failures, a broken file or a person stopped for another reason keeps waiting. It ends
 * the pauses without dates, or else what a restore stopped, or else the freezes that have begun.
 * Throws `usage` where there is none of these.
 */
export function planFleetCommand(
  command: FleetCommand,
  state: State,
  now: number,
): PauseChange & { result: FleetCommandResult } {
  const { verb, who, reason, origin } = command;
  const wanted = verb === "pause" ? afterPause(command, state.meta, now) : afterResume(command, state, now);
  const { input, more } =
    wanted === null ? endRestore(command, state, now) : changePauses(wanted, { who, reason }, state, now);
  const what = wanted?.what;
  const changed = input.inputs ?? new Map();
  const runs = new Map([...state.runs, ...(input.repaused ?? []).map((run) => [run.id, run] as const)]);
  return {
    input: { ...input, command: { action: verb, target: "fleet", who, reason, origin, ...(what && { result: what }) } },
    more: { ...more, notices: [notice(now, "run", `${what ?? `fleet ${verb}d`} by ${who}: ${reason}`, { who })] },
    result: {
      runs: [...changed.keys()],
      ...(wanted?.cancelled && { cancelled: wanted.cancelled }),
      left: [...runs.values()].flatMap((run) =>
        run.phase.kind === "paused" && !changed.has(run.id)
          ? [{ run: run.id, why: fileProblem(run, state) ?? describePause(run.phase.because) }]
          : [],
      ),
    },
  };
}

/** Begins and ends the freezes whose time has come; null where nothing changes. */
export function followFreezes(state: State, now: number): PauseChange | null {
  const { paused, freezes = [] } = state.meta;
  if (freezes.length === 0) return null;
  const by = pausesAt(now, state.meta);
  const begun = without(by, paused?.by ?? []);
  const ended = without(paused?.by ?? [], by);
  if (begun.length + ended.length === 0) return null;
  const signature = { who: "hub", reason: "the freeze has ended" };
  const change = changePauses({ by, freezes, added: begun.at(-1) }, signature, state, now);
  const words = [
    ...begun.map(({ who, reason }) => `fleet paused by ${who}: ${reason}`),
    ...ended.map(({ who, reason }) => `a pause of the fleet has ended; it was by ${who}: ${reason}`),
  ];
  return { ...change, more: { ...change.more, notices: words.map((each) => notice(now, "run", each)) } };
}

function afterPause(command: FleetCommand, meta: Meta, now: number): Wanted {
  const { who, reason, from, until } = command;
  if (from === undefined && until === undefined) {
    const added = { who, reason };
    return { by: [...without(meta.paused?.by ?? [], [added]), added], freezes: meta.freezes ?? [], added };
  }
  const { freeze, all: freezes } = withFreeze(command, meta, now);
  const added = freeze.from <= now ? entryOf(freeze) : undefined;
  return { by: pausesAt(now, { ...meta, freezes }), freezes, added, what: `freeze ${describeDates(freeze)} set` };
}

/** Null where the command ends what a restore stopped. */
function afterResume({ freeze: time }: FleetCommand, { meta, runs }: State, now: number): Wanted | null {
  const { paused, freezes = [] } = meta;
  const by = paused?.by ?? [];
  const frozen = by.filter(({ isFreeze }) => isFreeze === true);
  if (time === undefined && frozen.length < by.length) return { by: frozen, freezes };
  if (time === undefined && (meta.restored !== null || [...runs.values()].some(isPausedByRestore))) return null;
  if (time === undefined && paused === undefined) {
    const ofRuns = "see `skerry rollout ls` for paused rollouts, and resume each with `skerry rollout resume NAME`";
    const ofFreezes = freezes.some(({ from }) => from > now) ? "; `--freeze TIME` cancels a planned freeze" : "";
    throw new AppError("usage", "the fleet is not paused", { fix: ofRuns + ofFreezes });
  }
  const ended = time === undefined ? freezes.filter((each) => isInEffect(each, paused)) : freezesAt(time, meta, now);
  return {
    by: without(by, ended.map(entryOf)),
    freezes: freezes.filter((freeze) => !ended.includes(freeze)),
    what: `freeze ${ended.map(describeDates).join(" and ")} cancelled`,
    cancelled: ended,
  };
}

/** A run continues only when the last pause ends. Until then it names one that still holds. */
function changePauses({ by, freezes, added }: Wanted, resumer: Signature, state: State, now: number): PauseChange {
  const { paused, freezes: _, ...meta } = state.meta;
  const inputs = new Map<string, RunAction[]>();
  const repaused: Run[] = [];
  for (const run of state.runs.values()) {
    const holding = pausesOf(run, by);
    const last = holding.at(-1);
    if (
      added !== undefined &&
      holding.some((each) => isSameEntry(each, added)) &&
      isVerbAllowed("pause", run.phase.kind)
    )
      inputs.set(run.id, [{ kind: "pause", who: added.who, reason: added.reason }]);
    const entry = stoppedBy(run, paused);
    if (entry === undefined || holding.some((each) => isSameEntry(each, entry))) continue;
    const next = last === undefined ? fileReason(run, state) : reasonOf(last);
    if (next === null) inputs.set(run.id, [{ kind: "resume", ...resumer }]);
    else repaused.push(withPauseReason(run, next, now));
  }
  const next = {
    ...meta,
    ...(by.length > 0 && { paused: { at: paused?.at ?? now, by } }),
    ...(freezes.length > 0 && { freezes }),
  };
  return { input: { inputs, repaused }, more: { meta: next } };
}

/** During a freeze, the runs wait for its end. */
function endRestore({ who, reason }: Signature, state: State, now: number): PauseChange {
  const inputs = new Map<string, RunAction[]>();
  const repaused: Run[] = [];
  for (const run of [...state.runs.values()].filter(isPausedByRestore)) {
    const freeze = pausesOf(run, state.meta.paused?.by ?? []).at(-1);
    if (freeze !== undefined) repaused.push(withPauseReason(run, reasonOf(freeze), now));
    else if (fileReason(run, state) === null) inputs.set(run.id, [{ kind: "resume", who, reason }]);
  }
  return { input: { inputs, repaused }, more: endRestoredPause("resume", state) };
}

function reasonOf({ who, reason }: PauseEntry): PauseReason {
  return { kind: "person", who, reason };
}

/** A run that had ended does not need its file. */
function fileReason(run: Run, state: State): PauseReason | null {
  const words = suspendedRun(run) === null ? fileProblem(run, state) : null;
  return words === null ? null : { kind: "file", words };
}

/** Why the rollout's file pauses the run, even if a person paused it before. */
function fileProblem({ rollout }: Run, { rollouts }: State): string | null {
  const seen = rollouts.get(rollout);
  if (seen?.sha256 === null) return `rollouts/${rollout}.yaml was deleted`;
  return seen?.refused ?? null;
}

function without(entries: readonly PauseEntry[], others: readonly PauseEntry[]): PauseEntry[] {
  return entries.filter((entry) => !others.some((other) => isSameEntry(entry, other)));
}
