/**
 * Hubs before 0.5.0 stored the effects of events. This file converts their data into the facts that
 * decisions read, so that no decision depends on which release stored a run.
 */

import { compareVersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { versionKey } from "../../fleet/commits.ts";
import type { PauseEntry } from "../../fleet/pause-entry.ts";
import type { Asked, Assigned, Site } from "../../fleet/site.ts";
import { pausesOfFleet } from "../../rollout/facts/blockers.ts";
import { type ArchivedRun, stopId } from "../../rollout/model/archived-run.ts";
import { isAboutRecords, isRollbackRun, type Purpose } from "../../rollout/model/purpose.ts";
import { isAutomatic, type Pause, type Phase, type Revert, type Run, type Stage } from "../../rollout/model/run.ts";
import { runNumber } from "../../rollout/model/run-id.ts";
import type { SeenRollout } from "../../rollout/model/seen-rollout.ts";
import type { SiteProgress } from "../../rollout/model/site-progress.ts";
import type { SiteAssignment } from "../store.ts";
import { type ApiReason, reasonFromApi } from "./api-reasons.ts";
import type { RunFacts } from "./flat-runs.ts";

export interface OldMeta {
  term: number;
  isRestored: boolean;
  /** Has the pauses of the whole fleet. */
  pauses: readonly PauseEntry[];
  /** Is true if no hub of 0.6.0 or later has run on this data. */
  isBefore060: boolean;
}

interface OldRollback {
  wave: number | null;
  because: ApiReason;
  jobs: Revert["jobs"];
}

type OldPhase =
  | Extract<Phase, { kind: "planned" | "preparing" | "rolling" | "completed" | "aborted" }>
  | {
      kind: "paused";
      because: ApiReason;
      since: number;
      resume: { wave: number; before?: "planned" | "preparing"; to?: OldPhase };
    }
  | ({ kind: "reverting"; since: number } & OldRollback)
  | ({ kind: "reverted"; at: number } & OldRollback)
  | { kind: "superseded"; by: string; at: number; rollback?: OldRollback };

type OldRun = Omit<RunFacts, "phase" | "stage"> & {
  phase: OldPhase;
  known?: readonly Target[];
  takesBack?: boolean;
  fleetPause?: { isLifted?: true };
};

type OldProgress = Omit<SiteProgress, "rollbackTo"> & { rollbackTo?: number | null; record?: number };
type OldAssigned = Assigned & { alone?: true; isReturn?: true; back?: true; keptFrom?: string; repeatsReport?: true };

const DROPPED = new Set([
  "known",
  "takesBack",
  "fleetPause",
  "highest",
  "takenBack",
  "aborted",
  "unchangedFrom",
  "behind",
  "promoted",
]);

export function hasOnlyEffects(run: RunFacts): boolean {
  return !("stage" in run);
}

/** Returns the runs with the facts that 0.5.0 stored. */
export function convertRuns(stored: readonly RunFacts[], meta: OldMeta): RunFacts[] {
  const ofRollouts = Map.groupBy(stored as unknown as OldRun[], ({ rollout }) => rollout);
  return [...ofRollouts.values()].flatMap((ofRollout) => {
    const runs = ofRollout.toSorted((a, b) => runNumber(a.id) - runNumber(b.id));
    const earlier: RunFacts[] = [];
    for (const [index, run] of runs.entries()) earlier.push(convertRun(run, runs[index + 1], earlier, meta));
    return earlier;
  });
}

/** Returns all versions that these runs name, by their `versionKey`. */
export function knownTargets(stored: readonly RunFacts[]): Map<string, Target> {
  const targets = (stored as unknown as OldRun[]).flatMap(({ known = [], target }) => [...known, target]);
  return new Map(targets.map((each) => [versionKey(each), each]));
}

/** Gives the row of an archived run what the migrations have added to its summary. */
export function withSummary(stored: RunFacts, summary: RunFacts): RunFacts {
  const { waves: _waves, selector: _selector, ...facts } = summary as ArchivedRun;
  if (hasOnlyEffects(stored)) return { ...withoutDropped(stored), ...facts, purpose: purposeOf(stored) };
  // A summary leaves these out to save memory.
  const { purpose, slotsTakenAt, requests, takeovers } = stored;
  return { ...stored, ...facts, purpose, slotsTakenAt, requests, takeovers };
}

function withoutDropped(run: OldRun | RunFacts): RunFacts {
  return Object.fromEntries(Object.entries(run).filter(([key]) => !DROPPED.has(key))) as RunFacts;
}

/** `next` is the following run of the same rollout, and `earlier` are the preceding runs. */
function convertRun(old: OldRun, next: OldRun | undefined, earlier: readonly RunFacts[], meta: OldMeta): RunFacts {
  const { phase: shown, target } = old;
  // A restored hub of an earlier release also paused the runs that had ended.
  const phase = shown.kind === "paused" ? (shown.resume.to ?? shown) : shown;
  const revert = revertOf(old, phase, next, meta);
  const pause = shown.kind === "paused" ? pauseOf(shown.because, meta) : null;
  const isMoving = shown.kind === "planned" || shown.kind === "preparing" || shown.kind === "rolling";
  const passed = old.spec && (isMoving || old.fleetPause?.isLifted) ? pausesOfFleet(old.spec, meta.pauses) : [];
  const stopped = earlier.filter((run) => versionKey(run.target) === versionKey(target) && (run.revert ?? run.abort));
  const superseded =
    phase.kind === "superseded" ? { by: phase.by, at: phase.at } : next && { by: next.id, at: next.startedAt };
  const stage = stageOf(old, phase);
  return {
    ...withoutDropped(old),
    stage,
    phase: phaseOf(shown),
    ...(stage.kind !== "planned" && { begunAt: old.begunAt ?? old.startedAt }),
    purpose: purposeOf(old),
    ...(revert && { revert }),
    ...(phase.kind === "aborted" && { abort: { who: phase.who, reason: phase.reason, at: phase.at } }),
    ...(superseded && { superseded }),
    ...(pause && { pauses: [pause] }),
    ...(passed.length > 0 && { passes: passed.map(({ id }) => id) }),
    ...(stopped.length > 0 && { lifts: stopped.map(stopId) }),
  };
}

/** Earlier releases let a rollback run skip all soaks and approvals. */
function purposeOf({ purpose }: Pick<Run, "purpose">): Purpose {
  return purpose.kind === "return" ? { ...purpose, provenFrom: 0 } : purpose;
}

function stageOf({ milestones, begunAt }: OldRun, phase: OldPhase): Stage {
  const completedAt = phase.kind === "completed" ? phase.at : milestones?.completed;
  if (completedAt !== undefined) return { kind: "completed", at: completedAt };
  if (phase.kind === "paused")
    return phase.resume.before ? { kind: phase.resume.before } : { kind: "rolling", wave: phase.resume.wave };
  if (phase.kind === "planned" || phase.kind === "preparing") return { kind: phase.kind };
  if (phase.kind === "rolling") return { kind: "rolling", wave: phase.wave };
  // For a run that has ended, it does not matter how far it had come.
  return begunAt === undefined && !("because" in phase) ? { kind: "planned" } : { kind: "rolling", wave: 0 };
}

function phaseOf(phase: OldPhase): Phase {
  if (phase.kind === "paused" || phase.kind === "reverting")
    return { kind: phase.kind, because: reasonFromApi(phase.because), since: phase.since };
  if (phase.kind === "reverted") return { kind: phase.kind, because: reasonFromApi(phase.because), at: phase.at };
  return phase.kind === "superseded" ? { kind: phase.kind, by: phase.by, at: phase.at } : phase;
}

/**
 * Returns null for pauses that are computed instead of stored, which are those caused by the fleet,
 * the file or a rollout in `after`.
 */
function pauseOf(because: ApiReason, { pauses }: OldMeta): Pause | null {
  if (because.kind !== "person")
    return because.kind === "file" ? null : { kind: "gate", verdict: reasonFromApi(because) };
  if (because.who === "hub") return { kind: "restore", message: because.reason };
  const isOfFleet = pauses.some(({ who, reason }) => who === because.who && reason === because.reason);
  return isOfFleet || because.who.startsWith("rollout ")
    ? null
    : { kind: "person", who: because.who, reason: because.reason };
}

function revertOf(old: OldRun, phase: OldPhase, next: OldRun | undefined, meta: OldMeta): Revert | undefined {
  const { target, milestones, takesBack } = old;
  const isPaused = old.phase.kind === "paused" || meta.isRestored;
  const common = {
    at: "since" in phase ? phase.since : "at" in phase ? phase.at : old.startedAt,
    term: meta.term - (isPaused ? 1 : 0),
  };
  const finished = phase.kind === "reverting" ? {} : { finishedAt: common.at };
  if (next?.target.bundle === target.bundle && compareVersionOrder(next.target.pair, target.pair) < 0) {
    const because = reasonFromApi({ kind: "file", words: `the file was reverted to ${next.target.version}` });
    return { because, covers: "rollout", jobs: [], ...common, ...finished };
  }
  // If a newer run superseded a rollback run, its rollback was for the version of the run before
  // the return.
  const rollback =
    phase.kind === "superseded"
      ? isRollbackRun(old)
        ? undefined
        : phase.rollback
      : "jobs" in phase
        ? phase
        : undefined;
  if (rollback === undefined && takesBack === undefined && milestones?.reverted === undefined) return undefined;
  const { jobs = [], wave = null } = rollback ?? {};
  const because = reasonFromApi(rollback?.because ?? { kind: "person", who: "hub", reason: "the reason was not kept" });
  const isPartial = takesBack === false || isAboutRecords(old) || isAutomatic({ because });
  return {
    because,
    covers: wave ?? (isPartial ? "changed" : "rollout"),
    jobs,
    ...common,
    ...finished,
    ...(phase.kind === "aborted" && { isAborted: true }),
  };
}

export function convertProgress(old: unknown, run: RunFacts): SiteProgress {
  const { known = [], target } = run as unknown as OldRun;
  const { rollbackTo, record: _record, ...progress } = old as OldProgress;
  if (rollbackTo === undefined) return progress;
  if (rollbackTo === null) return { ...progress, rollbackTo };
  const { version, digest, values } = [...known, target][rollbackTo] ?? target;
  return { ...progress, rollbackTo: { version, digest, values } };
}

interface AssignmentFacts {
  items: SiteAssignment["set"]["items"];
  targets: ReadonlyMap<string, Target>;
  runs: ReadonlyMap<string, Pick<Run, "target">>;
}

export function convertAssigned(
  byBundle: SiteAssignment["assigned"],
  { items, targets, runs }: AssignmentFacts,
): SiteAssignment["assigned"] {
  const entries = Object.entries<OldAssigned>(byBundle).map(([bundle, old]): [string, Assigned] => {
    const { alone: _alone, back: _back, keptFrom: _keptFrom, isReturn: isRollback, repeatsReport, ...assigned } = old;
    const item = items.find((each) => each.bundle === bundle && each.mode === "run");
    // Hubs before 0.4.0 did not mark rollbacks, but only a rollback assigns another version than
    // its run has.
    const isOther = versionKey(runs.get(old.run)?.target ?? old) !== versionKey(old);
    const target = isOther ? targets.get(versionKey(old)) : undefined;
    const kind = isRollback || isOther ? "rollback" : repeatsReport ? "repeat" : undefined;
    return [
      bundle,
      { ...assigned, ...(kind && { kind }), ...(item?.retry && { retry: old.at }), ...(target && { target }) },
    ];
  });
  return Object.fromEntries(entries);
}

/** Earlier releases stored pins and unfinished redeploys as marks on the site's assignment. */
export function askedOf(
  assigned: SiteAssignment["assigned"],
  targets: ReadonlyMap<string, Target>,
  meta: OldMeta,
): Pick<Site, "asked"> {
  const entries = Object.entries<OldAssigned>(assigned).flatMap(([bundle, old]): [string, Asked][] => {
    const { run, record, at, keptFrom: from, alone } = old;
    const target = targets.get(versionKey(old));
    const term = meta.term - (meta.isRestored ? 1 : 0);
    if (from !== undefined && target !== undefined) return [[bundle, { pin: { run, from, target, record, at, term } }]];
    return alone ? [[bundle, { again: { run, version: versionKey(old), record } }]] : [];
  });
  return entries.length === 0 ? {} : { asked: Object.fromEntries(entries) };
}

/**
 * In 0.5.0, only the text tells that a file was reverted to other values of the same content. A
 * version that was aborted or reverted before that stays stopped for all rollouts.
 */
export function withReach(run: RunFacts): RunFacts {
  if (run.revert === undefined) return run;
  const { forNewSites: _, ...revert }: Revert & { forNewSites?: unknown } = run.revert;
  const { because, at } = revert;
  const isOfValues = because.kind === "file" && because.message === "the file went back to earlier values";
  const wasStopped = run.abort !== undefined || (run.milestones?.reverted ?? at) < at;
  return { ...run, revert: isOfValues && !wasStopped ? { ...revert, isLocal: true } : revert };
}

/** Only the refusal of a stopped version recommends `start`. */
export function withKeptRefusal(seen: SeenRollout): SeenRollout {
  return seen.refused?.includes("`skerry rollout start ") ? { ...seen, staysRefused: true } : seen;
}
