import type { SiteChange } from "../../shared/contract/api/verb.ts";
import { AppError } from "../../shared/errors.ts";
import { entryOf, type Freeze, isInEffect, isSameEntry, type PauseEntry } from "../fleet/pause-entry.ts";
import { isRepeated, withRequest } from "../fleet/requests.ts";
import type { FleetCommand, FleetCommandResult } from "../people/commands.ts";
import { isPausing } from "../rollout/facts/blockers.ts";
import { factsOfBundle } from "../rollout/facts/bundle-facts.ts";
import type { Reason } from "../rollout/model/reason.ts";
import { isPausedByRestore, type Run } from "../rollout/model/run.ts";
import { outdatedError } from "../rollout/requests/seen-state.ts";
import { withoutRestorePause } from "../rollout/requests/start-run.ts";
import { upgradeWaits, withoutUpgradeWaits } from "../rollout/requests/upgrade-waits.ts";
import { describePause } from "../rollout/status/reasons.ts";
import { notice } from "../store/notice.ts";
import type { Batch, Meta } from "../store/store.ts";
import { endRestore } from "./commands.ts";
import { type DecisionInput, hasResumed } from "./decide.ts";
import type { EngineState } from "./engine-state.ts";
import { describeDates, freezesAt, pausesAt, withFreeze } from "./freezes.ts";

type State = Pick<EngineState, "runs" | "rollouts" | "rolloutFiles" | "meta" | "members" | "hubFacts">;

export interface PlannedFleetCommand {
  /**
   * This is null if the command was already carried out, and is only repeated because its answer
   * was lost.
   */
  change: { input: DecisionInput; more: Batch } | null;
  /** Call this once the decision is stored. */
  result(): FleetCommandResult;
}

/** Holds the facts of the fleet after a command. */
interface Change {
  meta: Meta;
  runs?: readonly Run[];
  /** Describes the change of a freeze or a wait, for the event log and the audit log. */
  what?: string;
  cancelled?: readonly Freeze[];
  allowed?: SiteChange[];
}

/**
 * `pause` adds a pause or a freeze of the fleet. `resume` ends the first of these that exists: the
 * pauses without dates, the pause after a restore, the freezes that have begun, or the waits after
 * an upgrade. The waits come last, so that a script that ends its own pause moves no further site.
 * It throws `usage` if there is nothing to end. A run with another blocker keeps waiting.
 */
export function planFleetCommand(command: FleetCommand, state: State, now: number): PlannedFleetCommand {
  const { verb, who, reason, origin, freeze } = command;
  const before = new Map(state.runs);
  const request = { who, what: JSON.stringify([verb, reason, freeze, state.meta.term]) + (command.id ?? ""), at: now };
  // A pause that is requested again after it has ended must take effect again.
  const isRepeat = verb === "resume" && isRepeated(state.meta.requests, request);
  const waits = verb === "resume" ? upgradeWaits(state.hubFacts(), now) : [];
  const changed = isRepeat
    ? null
    : verb === "pause"
      ? afterPause(command, state.meta, now)
      : afterResume(command, state, waits, now);
  const ended = changed === null ? [] : endedBy(changed, state.meta);
  if (verb === "resume" && changed !== null) refuseIfOutdated(command, changed, state.meta);
  const result = () => ({
    ...changedRuns(before, state, now),
    ...(ended.length > 0 && { ended }),
    ...(changed?.cancelled && { cancelled: changed.cancelled }),
    ...(changed?.allowed ? { allowed: changed.allowed } : waits.length > 0 && remainingWaits(state, now)),
  });
  if (changed === null) return { change: null, result };
  const { meta, runs = [], what, allowed = [] } = changed;
  const audited = { action: verb, target: "fleet", who, reason, origin, ended, ...(what && { result: what }) };
  const notices = [notice(now, "run", `${what ?? `fleet ${verb}d`} by ${who}: ${reason}`, { who })];
  const more = {
    meta: { ...meta, requests: withRequest(meta.requests, request) },
    sites: withoutUpgradeWaits(allowed, state),
  };
  return { change: { input: { runs, notices, command: audited }, more }, result };
}

/** Throws `usage` if `resume` would not end what the person has seen. */
function refuseIfOutdated({ pauses: seen, freeze }: FleetCommand, after: Change, before: Meta): void {
  if (seen === undefined) return;
  const entriesOf = (meta: Meta) => (freeze === undefined ? meta.paused?.by : meta.freezes) ?? [];
  const unseen = without(without(entriesOf(before), entriesOf(after.meta)), seen);
  if (unseen.length === 0 && without(seen, entriesOf(before)).length === 0) return;
  const news = unseen.map(({ who, reason }) => `There is now a pause by ${who}: ${reason}`);
  throw outdatedError("a pause has begun or ended", ...news);
}

/** The answer has a field of its own for the freezes that were cancelled. */
function endedBy({ meta: after, runs = [] }: Change, before: Meta): string[] {
  const pauses = without(before.paused?.by ?? [], after.paused?.by ?? []).filter(({ isFreeze }) => !isFreeze);
  const endsRestore = runs.length > 0 || before.restored !== after.restored;
  return [
    ...pauses.map(({ who, reason }) => `the pause by ${who}: ${reason}`),
    ...(endsRestore ? ["the pause after the restore of the hub"] : []),
  ];
}

/** Records that a person has overruled the hub's suspicion of its own clock. */
export function trustClockInput({ verb, who, reason, origin }: FleetCommand, now: number): DecisionInput {
  const result = "the hub's clock was declared right";
  return {
    notices: [notice(now, "run", `${result} by ${who}: ${reason}`, { who })],
    command: { action: verb, target: "fleet", who, reason, origin, result },
  };
}

function changedRuns(before: ReadonlyMap<string, Run>, state: State, now: number): FleetCommandResult {
  const result: FleetCommandResult = { runs: [], left: [] };
  for (const run of state.runs.values()) {
    const was = before.get(run.id) ?? run;
    const { id, phase } = run;
    if (hasResumed(was, run) || (phase.kind === "paused" && was.phase.kind !== "paused")) result.runs.push(id);
    else if (phase.kind === "paused")
      result.left.push({ run: id, why: describePauses(run, phase.because, state, now) });
  }
  return result;
}

/** `first` is the cause that the run's phase names. The answer has the fleet's pauses elsewhere. */
function describePauses({ id, target }: Run, first: Reason, state: State, now: number): string {
  const blockers = factsOfBundle(target.bundle, state.hubFacts(), now).runs.get(id)?.blockers ?? [];
  const own = blockers.filter(isPausing).filter(({ kind }) => kind !== "fleet" && kind !== "freeze");
  const reasons = [first, ...own.map(({ reason }) => reason)];
  return [...new Set(reasons.map((reason) => describePause(reason, { partial: true })))].join(", and ");
}

/** Begins and ends the freezes whose time has come. Returns null if nothing changes. */
export function followFreezes({ meta }: State, now: number): PlannedFleetCommand["change"] {
  const { paused, freezes = [] } = meta;
  if (freezes.length === 0) return null;
  const by = pausesAt(now, meta);
  const messages = [
    ...without(by, paused?.by ?? []).map(({ who, reason }) => `fleet paused by ${who}: ${reason}`),
    ...without(paused?.by ?? [], by).map(
      ({ who, reason }) => `a pause of the fleet has ended; it was by ${who}: ${reason}`,
    ),
  ];
  if (messages.length === 0) return null;
  return {
    input: { notices: messages.map((each) => notice(now, "run", each)) },
    more: { meta: withPauses(meta, by, freezes, now) },
  };
}

/** Returns null if the fleet already has this pause or freeze. */
function afterPause(command: FleetCommand, meta: Meta, now: number): Change | null {
  const { who, reason, from, until } = command;
  const { paused: { by } = { by: [] }, freezes: planned = [] } = meta;
  if (from === undefined && until === undefined) {
    const added = without([{ who, reason }], by);
    return added.length === 0 ? null : { meta: withPauses(meta, [...by, ...added], planned, now) };
  }
  const { freeze, all: freezes } = withFreeze(command, meta, now);
  const isSame = (other: Freeze) =>
    isSameEntry(entryOf(other), entryOf(freeze)) && (from === undefined ? other.from <= now : other.from === from);
  if (planned.some(isSame)) return null;
  return {
    meta: withPauses(meta, pausesAt(now, { ...meta, freezes }), freezes, now),
    what: `freeze ${describeDates(freeze)} set`,
  };
}

/** A run that continues may admit the waiting sites, so the list is made after the decision. */
function remainingWaits(state: State, now: number): { waiting?: SiteChange[] } {
  const waiting = upgradeWaits(state.hubFacts(), now);
  return waiting.length === 0 ? {} : { waiting };
}

function afterResume({ freeze: time }: FleetCommand, state: State, waits: SiteChange[], now: number): Change {
  const { meta } = state;
  const { paused, freezes = [] } = meta;
  const by = paused?.by ?? [];
  const frozen = by.filter(({ isFreeze }) => isFreeze === true);
  if (time === undefined && frozen.length < by.length) return { meta: withPauses(meta, frozen, freezes, now) };
  const restored = [...state.runs.values()].filter(isPausedByRestore);
  if (time === undefined && (meta.restored !== null || restored.length > 0)) {
    const runs = restored.map((run) =>
      withoutRestorePause(run, factsOfBundle(run.target.bundle, state.hubFacts(), now), state.members),
    );
    return { meta: endRestore(state).meta ?? meta, runs };
  }
  if (time === undefined && paused === undefined) {
    if (waits.length > 0) return { meta, what: "the wait after the upgrade was ended", allowed: waits };
    const ofRuns =
      "see `skerry rollout ls` for paused rollouts, and resume each with `skerry rollout resume NAME --reason TEXT`";
    const ofFreezes = freezes.some(({ from }) => from > now) ? "; `--freeze TIME` cancels a planned freeze" : "";
    throw new AppError("usage", "the fleet is not paused", { fix: ofRuns + ofFreezes });
  }
  const cancelled =
    time === undefined ? freezes.filter((each) => isInEffect(each, paused)) : freezesAt(time, meta, now);
  const others = freezes.filter((freeze) => !cancelled.includes(freeze));
  return {
    meta: withPauses(meta, without(by, cancelled.map(entryOf)), others, now),
    what: `freeze ${cancelled.map(describeDates).join(" and ")} cancelled`,
    cancelled,
  };
}

function withPauses(
  { paused, freezes: _freezes, ...meta }: Meta,
  by: readonly PauseEntry[],
  freezes: readonly Freeze[],
  now: number,
): Meta {
  return {
    ...meta,
    ...(by.length > 0 && { paused: { at: paused?.at ?? now, by } }),
    ...(freezes.length > 0 && { freezes }),
  };
}

function without(entries: readonly PauseEntry[], others: readonly PauseEntry[]): PauseEntry[] {
  return entries.filter((entry) => !others.some((other) => isSameEntry(entry, other)));
}
