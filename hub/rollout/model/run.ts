import type { FinishedJob } from "../../../shared/contract/api/run-status.ts";
import type { Rollout } from "../../../shared/contract/documents/rollout.ts";
import type { Plan, PlannedWave, Target } from "../../../shared/waves/plan.ts";
import type { PastRequest } from "../../fleet/requests.ts";
import type { ProgressMap } from "./progress-map.ts";
import { isProvenWave, isRollbackRun, type Purpose, repeatsFor } from "./purpose.ts";
import type { Reason } from "./reason.ts";
import type { SiteProgress } from "./site-progress.ts";

/**
 * Holds the facts about one execution of a rollout. A command or a Git commit only adds or removes
 * a fact, and `blockers` and `desiredVersion` compute what follows. A run is stored as JSON, with
 * its sites in separate rows. Times are in ms on the hub's clock.
 */
export interface Run extends Order, Interventions {
  purpose: Purpose;
  plan: Plan;
  startedAt: number;
  /** This time orders the run among rollouts that update the same sites. */
  place: number;
  /**
   * Names the rollouts of deleted files whose place this rollout has taken, each with the number of
   * the last run that it has inherited. See `facts/lineage.ts`.
   */
  inherits?: Readonly<Record<string, number>>;
  /**
   * Is set if the run only continues the work of a deleted file under another name. It then shares
   * its revert or abort with the run `stoppedAs`, unless that is null.
   */
  renamed?: { stoppedAs: string | null };

  /** Says when the run's sites began to prepare, or when its first wave opened. */
  begunAt?: number;
  stage: Stage;
  /** `by` is the id of the next run, or null if the rollout has ended without a file. */
  superseded?: { by: string | null; at: number };
  lateSites: LateSites;
  /** Lists when sites took a slot in the last minute, if the pace has `perMinute`. */
  slotsTakenAt: readonly number[];

  /** Says when each wave first opened. Hubs before 0.11.0 did not store that. */
  openedAt?: Readonly<Record<number, number>>;
  /** Says when the soak of the open wave began. */
  soaksSince?: number;
  /**
   * Is set while the version is suspect, so that no further site gets it. `causes` says since when
   * each trouble has made it suspect, and `certain` since when the evidence has been strong enough
   * for a pause. With `isInherited`, only the downtime since an earlier, unfinished version speaks
   * against this one.
   */
  suspicion?: { since: number; causes?: SuspectTimes; certain?: SuspectTimes; isInherited?: true };
  /** Says when a long suspicion ended, after which the open wave soaks again. */
  clearedAt?: number;
  /** Is set if the version takes all Pods away, until a person has accepted that. */
  stopsPods?: true | undefined;
  /** Is set if the rollout had completed with the run's content, so that only values change. */
  keepsContent?: true;
  /**
   * Names the version that the rollout had completed before. It is set only if the bundle has
   * several rollouts, for which `skerry revert` may need `--to`.
   */
  revertsTo?: string;
  /** Has the losses that were accepted before the run started, as keys or by `keyAtSite`. */
  knownLosses?: readonly string[];

  /** Holds the sites of the plan and the sites that joined later. */
  sites: ProgressMap;
  /** Summarizes these facts for people. The phase is stored because it records when it started. */
  phase: Phase;
  /** During a pause, this is the phase that the pause has interrupted. */
  phaseBeforePause?: Phase;
  milestones?: Milestones;
}

/** Has a time for each wave and kind of trouble. */
export type SuspectTimes = Readonly<Record<string, number>>;

/** Says who asked for the run, and for what. */
export interface Order {
  /** The id is the rollout's name and a number, as in `pos-3`. */
  id: string;
  rollout: string;
  commit: string;
  /** This is the time that `commit` itself states. It is left out if unknown. */
  committedAt?: number;
  /** Is set if `skerry apply` has made the commit. */
  isOfApply?: true;
  /** Is set if `skerry apply` had let the version wait for an earlier run, so that it is no fix. */
  hasWaited?: true;
  /** This is the rollout file as it was when the run was planned. */
  spec: Rollout;
  target: Target;
  startedBy?: string;
  /** Names who wrote the version, in case a pipeline started the run for that person. */
  author?: string;
  /**
   * Lists the stopped versions with which the run's version has been compared. It is left out if
   * the run needs no comparison, such as a rollback run, or if a hub before 0.14.0 has started it.
   */
  stopChecks?: readonly StopCheck[];
  /** Says why a person started the run with `start`. A run that a commit started has no reason. */
  reason?: string;
}

export interface StopCheck {
  version: string;
  /** Names the changes of that version which nobody has accepted, or is null if that is unknown. */
  kept: readonly string[] | null;
}

/** Holds what people, and the gates on their behalf, have decided about the run. */
interface Interventions {
  /** Lists the ids of the stops that a person has lifted by asking for the run's version again. */
  lifts: readonly string[];
  approvals: readonly Approval[];
  /**
   * Each approval of takeovers maps the approved sites to the hashes of their diffs. The hash is
   * empty if the site waited by itself, and not for a dry run.
   */
  takeovers: readonly Readonly<Record<string, string>>[];
  /** Lists the indexes of the waves that a person has promoted past their gate. */
  promotedWaves: readonly number[];
  pauses: readonly Pause[];
  /**
   * Lists the ids of the blockers, such as a freeze, that a person has allowed this run to pass.
   */
  passes: readonly string[];
  /** Has the keys of the losses that a person has accepted in this run, for all of its sites. */
  acceptedLosses?: readonly string[];
  /**
   * A person has let the run go on with the changes of these stops. That holds for all runs of the
   * bundle, or with `isLocal` only for those of this rollout.
   */
  acceptedStops?: readonly { id: string; isLocal?: true }[];
  /** Names the other rollouts whose failures with the same version have paused this run. */
  failedIn?: readonly string[];
  /**
   * Trouble that began before this time does not count, because a person or a completed run has
   * accepted it. Without the field, the time is the start of the run.
   */
  harmCountsFrom?: number;
  revert?: Revert;
  /** A revert of this run in Git has also reverted these earlier versions. */
  alsoReverted: readonly PassedVersion[];
  abort?: { who: string; reason: string; at: number } & Pick<Revert, "isLocal">;
  requests: readonly PastRequest[];
}

/** The run with a rollout's stable version keeps serving the sites that have missed it. */
export interface LateSites {
  /** Once a newer run has superseded the run, sites catch up under these rules of today's file. */
  rules: SiteRules | null;
  /** Failures or crashes after the run's completion keep further sites from catching up. */
  pause: Extract<Pause, { kind: "gate" | "crashes" }> | null;
  /** Says when a person last ended that pause. */
  resumedAt: number | null;
}

/** A run has these facts as long as nothing has happened to it. */
export const UNTOUCHED: Interventions & Pick<Run, "lateSites" | "slotsTakenAt"> = {
  lifts: [],
  approvals: [],
  takeovers: [],
  promotedWaves: [],
  pauses: [],
  passes: [],
  alsoReverted: [],
  requests: [],
  lateSites: { rules: null, pause: null, resumedAt: null },
  slotsTakenAt: [],
};

export function withLateSites(run: Run, changes: Partial<LateSites>): Run {
  return { ...run, lateSites: { ...run.lateSites, ...changes } };
}

/** Returns true if the run is superseded or aborted, but still has the stable version. */
export function servesOnlyLateSites({ lateSites }: Pick<Run, "lateSites">): boolean {
  return lateSites.rules !== null;
}

/** These settings of a rollout file say when a site starts, and how its result is judged. */
export type SiteRules = Pick<Rollout, "windows" | "pace" | "prepare" | "failure" | "site" | "late"> &
  Partial<Pick<Rollout, "lane">>;

export function rulesOf({ lateSites, spec }: Pick<Run, "lateSites" | "spec">): SiteRules {
  return lateSites.rules ?? spec;
}

/** Says how far a run has come. A pause, a revert or a newer run does not change the stage. */
export type Stage =
  { kind: "planned" } | { kind: "preparing" } | { kind: "rolling"; wave: number } | { kind: "completed"; at: number };

/** A person, a gate, crashes or a restore can pause a run. The pause lasts until `resume`. */
export type Pause =
  | { kind: "person"; who: string; reason: string }
  | { kind: "gate"; verdict: Reason }
  | { kind: "crashes"; message: string }
  | { kind: "restore"; message: string };

export interface PassedVersion {
  target: Target;
  isLocal?: true;
  /** Is set if the run was reverted already, and a later revert has added this version. */
  by?: RevertAuthor;
}

export type RevertAuthor = Pick<Revert, "because" | "at">;

/** Says who reverted this version of the run, and when. Returns undefined if nobody has. */
export function authorOfRevert(run: Pick<Run, "revert" | "alsoReverted">, target: Target): RevertAuthor | undefined {
  const { revert, alsoReverted } = run;
  if (revert === undefined) return undefined;
  const passed = alsoReverted.find(
    (each) => each.target.digest === target.digest && each.target.values === target.values,
  );
  return passed?.by ?? { because: revert.because, at: revert.firstAt ?? revert.at };
}

export interface Revert {
  /** The cause is a person, a revert in Git, or the failures in a wave. */
  because: Reason;
  /**
   * Says which sites roll back. `rollout` covers all sites that have the version from this rollout,
   * and `changed` only those that this run has changed. A number covers only the sites that the run
   * has changed in the wave with that index.
   */
  covers: "rollout" | "changed" | number;
  /** Lists the Jobs that ran, because the rollback does not undo them. */
  jobs: readonly FinishedJob[];
  at: number;
  /** If a person has taken a person's revert further, `because` and this time are of the first. */
  firstAt?: number;
  /** This was the hub's term. After a restore, a revert from an earlier term waits for a person. */
  term: number;
  /**
   * `skerry revert` sets this to the time at which the first of the reverted versions was released.
   * Sites then keep the values that have changed since. See `desired/kept-values.ts`.
   */
  keepsValuesSince?: number;
  /** Is set if a person has aborted the rollback, so that no further site rolls back. */
  isAborted?: true;
  /** Says when no site was rolling back any more. Offline and held sites roll back later. */
  finishedAt?: number;
  /**
   * Is set if no other rollout is concerned: the file was only reverted to other values, or the
   * person's role does not cover all sites of the bundle.
   */
  isLocal?: true;
}

/**
 * Records when a run first reached each state, in ms. The phase cannot tell that, because it
 * changes when a newer run supersedes the run.
 */
export interface Milestones {
  /** A run has failed if it paused because of failures, or if it was aborted or reverted. */
  failed?: number;
  completed?: number;
  reverted?: number;
}

export interface Approval {
  /**
   * This is the index of the wave that the approval opens. The index after the last wave stands for
   * the end of the run.
   */
  opens: number;
  who: string;
  /** Lists other names and email addresses that may belong to `who`. */
  aliases?: readonly string[];
  reason: string;
  at: number;
}

export type Phase =
  | { kind: "planned" }
  | { kind: "preparing"; since: number }
  | { kind: "rolling"; wave: number; step: "opening" | "soaking" | "gating"; since: number }
  | { kind: "paused"; because: Reason; since: number }
  | { kind: "reverting"; because: Reason; since: number }
  | { kind: "reverted"; because: Reason; at: number }
  | { kind: "completed"; at: number }
  | { kind: "aborted"; who: string; reason: string; at: number }
  | { kind: "superseded"; by: string; at: number };

/** The phase names this as the successor of a run whose rollout has ended. */
export const NO_SUCCESSOR = "";

/** Returns true if no command can continue the run. Sites may still catch up to its version. */
export function isFinal({ abort, superseded }: Pick<Run, "abort" | "superseded">): boolean {
  return abort !== undefined || superseded !== undefined;
}

/** Returns true if the run's file was deleted, and its rollout has ended with this run. */
export function hasEnded({ superseded }: Pick<Run, "superseded">): boolean {
  return superseded?.by === null;
}

/** Returns true if the run was reverted or aborted. */
export function isStopped({ revert, abort }: Pick<Run, "revert" | "abort">): boolean {
  return revert !== undefined || abort !== undefined;
}

/**
 * Returns true for a rollback run that nobody has reverted. A revert then only lets it continue.
 */
export function isUnrevertedRollbackRun(run: Pick<Run, "purpose" | "revert">): boolean {
  return isRollbackRun(run) && run.revert === undefined;
}

/** Returns the index of the open wave, even while the run is paused, or null if no wave is open. */
export function openWave(run: Pick<Run, "stage" | "revert" | "abort" | "superseded">): number | null {
  return run.stage.kind === "rolling" && run.revert === undefined && !isFinal(run) ? run.stage.wave : null;
}

/** The sites of the plan come first in `sites`, and those that joined later follow. */
export function plannedSites({ plan }: Pick<Run, "plan">): number {
  return plan.waves.reduce((sum, wave) => sum + wave.sites.length, 0);
}

/** Returns true if the revert marks the version as bad at all sites of the rollout. */
export function isWhollyReverted(run: Pick<Run, "revert" | "purpose">): boolean {
  const covers = run.revert?.covers;
  return covers === "rollout" || (covers === "changed" && repeatsFor(run) === undefined);
}

/** Returns -1 before the first wave has opened. */
export function lastOpenedWave({ stage, plan }: Run): number {
  return stage.kind === "rolling" ? stage.wave : stage.kind === "completed" ? plan.waves.length - 1 : -1;
}

/** Returns true if sites prepare, update or roll back in this run, or will do so after a pause. */
export function isUnderWay(run: Run): boolean {
  if (isFinal(run)) return false;
  if (run.revert !== undefined) return run.revert.finishedAt === undefined;
  return run.stage.kind === "preparing" || run.stage.kind === "rolling";
}

/** Returns true if `revertAll` or `revertWave` in the rollout file caused the revert. */
export function isAutomatic({ because }: Pick<Revert, "because">): boolean {
  return because.kind !== "person" && because.kind !== "file";
}

export function hasPause({ pauses }: Pick<Run, "pauses">, kind: Pause["kind"]): boolean {
  return pauses.some((pause) => pause.kind === kind);
}

/** Returns true if the run waits for `resume` after a restore. Nobody can resume a final run. */
export function isPausedByRestore(run: Pick<Run, "pauses" | "abort" | "superseded">): boolean {
  return hasPause(run, "restore") && !isFinal(run);
}

export function troubleCountsFrom(run: Run): number {
  return run.harmCountsFrom ?? run.startedAt;
}

/** Returns the run after a person has let it go on in spite of its trouble so far. */
export function withTroubleAccepted(run: Run, now: number): Run {
  const open = openWave(run) ?? 0;
  const waived = [...run.sites]
    .filter(([, { wave, isBroken, silentSince }]) => wave < open && (isBroken || silentSince !== undefined))
    .map(([site, progress]): [string, SiteProgress] => [site, { ...progress, isWaived: true }]);
  const { clearedAt: _, ...accepted } = withSuspicion(run, undefined);
  return { ...accepted, harmCountsFrom: now + 1, sites: run.sites.with(waived) };
}

export function withSuspicion(run: Run, suspicion: Run["suspicion"]): Run {
  const { suspicion: _, ...rest } = run;
  return suspicion === undefined ? rest : { ...rest, suspicion };
}

export function withPause(run: Run, pause: Pause): Run {
  return { ...run, pauses: [...run.pauses, pause] };
}

export function withoutPauses(run: Run, kind: Pause["kind"]): Run {
  return { ...run, pauses: run.pauses.filter((pause) => pause.kind !== kind) };
}

/** Opens the wave with this index, or completes the run if there is none. */
export function enterWave(run: Run, wave: number, now: number): Run {
  const stage: Stage = wave < run.plan.waves.length ? { kind: "rolling", wave } : { kind: "completed", at: now };
  const { soaksSince: _, clearedAt: _clearedAt, ...rest } = run;
  return { ...rest, stage, begunAt: run.begunAt ?? now, openedAt: { [wave]: now, ...run.openedAt } };
}

/**
 * An emergency run needs no soak, and neither does a version that has already proved itself for the
 * remaining sites.
 */
export function soakOf(run: Run, wave: PlannedWave): number {
  const isProven = isProvenWave(run, run.plan.waves.indexOf(wave));
  return isProven || run.spec.lane === "emergency" ? 0 : wave.soakSeconds;
}
