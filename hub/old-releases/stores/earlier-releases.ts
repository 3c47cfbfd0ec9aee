/**
 * Hubs before 0.5.0 stored the effects of events. This file converts their data into the facts that
 * decisions read, so that no decision depends on which release stored a run.
 */

import type { FinishedJob, PauseReason } from "../../../shared/api/run-status.ts";
import { compareVersionOrder } from "../../../shared/documents/schema-types.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { versionKey } from "../../fleet/commits.ts";
import type { Asked, Assigned, Site } from "../../fleet/site.ts";
import { pausesOfFleet } from "../../rollout/facts/blockers.ts";
import { type ArchivedRun, stopId } from "../../rollout/model/archived-run.ts";
import { isAboutRecords, isRollbackRun, type Purpose } from "../../rollout/model/purpose.ts";
import { isAutomatic, type Pause, type Phase, type Revert, type Run, type Stage } from "../../rollout/model/run.ts";
import { runNumber } from "../../rollout/model/run-id.ts";
import type { SiteProgress } from "../../rollout/model/site-progress.ts";
import type { StoredRun } from "../../rollout/model/stored-run.ts";
import { reasonOfPause } from "../../rollout/status/api-status.ts";
import type { Meta, SiteAssignment, StoredState } from "../../store/store.ts";

interface OldRollback {
  wave: number | null;
  because: PauseReason;
  jobs: readonly FinishedJob[];
}

type OldPhase =
  | Extract<Phase, { kind: "planned" | "preparing" | "rolling" | "completed" | "aborted" }>
  | {
      kind: "paused";
      because: PauseReason;
      since: number;
      resume: { wave: number; before?: "planned" | "preparing"; to?: OldPhase };
    }
  | ({ kind: "reverting"; since: number } & OldRollback)
  | ({ kind: "reverted"; at: number } & OldRollback)
  | { kind: "superseded"; by: string; at: number; rollback?: OldRollback };

type OldRun = Omit<StoredRun["run"] | ArchivedRun, "phase" | "stage"> & {
  phase: OldPhase;
  spec?: Run["spec"];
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

/** Returns the state in the format of 0.5.0. */
export function convertState(stored: StoredState): StoredState {
  const all = [...stored.archive, ...stored.runs.map(({ run }) => run)];
  if (all.every((run) => "stage" in run)) return stored;
  const old = all as unknown as OldRun[];
  const facts = new Map<string, Omit<Run, "sites">>();
  for (const ofRollout of Map.groupBy(old, ({ rollout }) => rollout).values()) {
    const runs = ofRollout.toSorted((a, b) => runNumber(a.id) - runNumber(b.id));
    const earlier: Omit<Run, "sites">[] = [];
    for (const [index, run] of runs.entries()) earlier.push(convertRun(run, runs[index + 1], earlier, stored.meta));
    for (const run of earlier) facts.set(run.id, run);
  }
  const targets = new Map(
    old.flatMap(({ known = [], target }) => [...known, target]).map((each) => [versionKey(each), each]),
  );
  const archive = stored.archive.map(({ id }) => facts.get(id) as unknown as ArchivedRun);
  const runs = stored.runs.map((run) => ({ run: facts.get(run.run.id) as StoredRun["run"], sites: convertSites(run) }));
  const assignments = stored.assignments.map((each) => convertAssignment(each, targets, facts));
  const asked = new Map(stored.assignments.map((each) => [each.site, askedOf(each, targets, stored.meta)]));
  const withAsked = (site: Site): Site => ({ ...site, ...asked.get(site.id) });
  return { ...stored, archive, runs, assignments, sites: stored.sites.map(withAsked) };
}

/**
 * The rows of an archived run keep their old format in the store. They are converted only when a
 * person reads them.
 */
export function withSummary(stored: StoredRun, archived: ArchivedRun): StoredRun {
  const { waves: _waves, selector: _selector, ...summary } = archived;
  return "stage" in stored.run
    ? stored
    : {
        run: { ...(stored.run as StoredRun["run"]), ...summary, purpose: purposeOf(stored.run) },
        sites: convertSites(stored),
      };
}

/** `next` is the following run of the same rollout, and `earlier` are the preceding runs. */
function convertRun(
  old: OldRun,
  next: OldRun | undefined,
  earlier: readonly Omit<Run, "sites">[],
  meta: Meta,
): Omit<Run, "sites"> {
  const { phase: shown, target } = old;
  // A restored hub of an earlier release also paused the runs that had ended.
  const phase = shown.kind === "paused" ? (shown.resume.to ?? shown) : shown;
  const revert = revertOf(old, phase, next, meta);
  const pause = shown.kind === "paused" ? pauseOf(shown.because, meta) : null;
  const isMoving = shown.kind === "planned" || shown.kind === "preparing" || shown.kind === "rolling";
  const passed =
    old.spec && (isMoving || old.fleetPause?.isLifted) ? pausesOfFleet(old.spec, meta.paused?.by ?? []) : [];
  const stopped = earlier.filter((run) => versionKey(run.target) === versionKey(target) && (run.revert ?? run.abort));
  const superseded =
    phase.kind === "superseded" ? { by: phase.by, at: phase.at } : next && { by: next.id, at: next.startedAt };
  const stage = stageOf(old, phase);
  return {
    ...(Object.fromEntries(Object.entries(old).filter(([key]) => !DROPPED.has(key))) as Omit<Run, "sites">),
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
    return { kind: phase.kind, because: reasonOfPause(phase.because), since: phase.since };
  if (phase.kind === "reverted") return { kind: phase.kind, because: reasonOfPause(phase.because), at: phase.at };
  return phase.kind === "superseded" ? { kind: phase.kind, by: phase.by, at: phase.at } : phase;
}

/**
 * Returns null for pauses that are computed instead of stored, which are those caused by the fleet,
 * the file or a rollout in `after`.
 */
function pauseOf(because: PauseReason, { paused }: Meta): Pause | null {
  if (because.kind !== "person")
    return because.kind === "file" ? null : { kind: "gate", verdict: reasonOfPause(because) };
  if (because.who === "hub") return { kind: "restore", message: because.reason };
  const isOfFleet = paused?.by.some(({ who, reason }) => who === because.who && reason === because.reason);
  return isOfFleet || because.who.startsWith("rollout ")
    ? null
    : { kind: "person", who: because.who, reason: because.reason };
}

function revertOf(old: OldRun, phase: OldPhase, next: OldRun | undefined, meta: Meta): Revert | undefined {
  const { target, milestones, takesBack } = old;
  const isPaused = old.phase.kind === "paused" || meta.restored !== null;
  const common = {
    at: "since" in phase ? phase.since : "at" in phase ? phase.at : old.startedAt,
    term: meta.term - (isPaused ? 1 : 0),
  };
  const finished = phase.kind === "reverting" ? {} : { finishedAt: common.at };
  if (next?.target.bundle === target.bundle && compareVersionOrder(next.target.pair, target.pair) < 0) {
    const because = reasonOfPause({ kind: "file", words: `the file was reverted to ${next.target.version}` });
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
  const because = reasonOfPause(rollback?.because ?? { kind: "person", who: "hub", reason: "the reason was not kept" });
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

function convertSites({ run, sites }: StoredRun): StoredRun["sites"] {
  const { known = [], target } = run as unknown as OldRun;
  return (sites as unknown as [string, OldProgress][]).map(([site, { rollbackTo, record: _record, ...progress }]) => {
    if (rollbackTo === undefined) return [site, progress];
    const { version, digest, values } = [...known, target][rollbackTo ?? -1] ?? target;
    return [site, { ...progress, rollbackTo: rollbackTo === null ? null : { version, digest, values } }];
  });
}

function convertAssignment(
  assignment: SiteAssignment,
  targets: ReadonlyMap<string, Target>,
  runs: ReadonlyMap<string, Pick<Run, "target">>,
): SiteAssignment {
  const entries = Object.entries<OldAssigned>(assignment.assigned).map(([bundle, old]): [string, Assigned] => {
    const { alone: _alone, back: _back, keptFrom: _keptFrom, isReturn: isRollback, repeatsReport, ...assigned } = old;
    const item = assignment.set.items.find((each) => each.bundle === bundle && each.mode === "run");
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
  return { ...assignment, assigned: Object.fromEntries(entries) };
}

/** Earlier releases stored pins and unfinished redeploys as marks on the site's assignment. */
function askedOf({ assigned }: SiteAssignment, targets: ReadonlyMap<string, Target>, meta: Meta): Pick<Site, "asked"> {
  const entries = Object.entries<OldAssigned>(assigned).flatMap(([bundle, old]): [string, Asked][] => {
    const { run, record, at, keptFrom: from, alone } = old;
    const target = targets.get(versionKey(old));
    const term = meta.term - (meta.restored === null ? 0 : 1);
    if (from !== undefined && target !== undefined) return [[bundle, { pin: { run, from, target, record, at, term } }]];
    return alone ? [[bundle, { again: { run, version: versionKey(old), record } }]] : [];
  });
  return entries.length === 0 ? {} : { asked: Object.fromEntries(entries) };
}
