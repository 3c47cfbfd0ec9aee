import type { Rollout } from "../../../shared/documents/rollout.ts";
import type { FinishedJob, PauseReason } from "../../common/contract/run-status.ts";
import type { Plan, Target } from "../../common/waves/plan.ts";
import type { PastRequest } from "../../fleet/requests.ts";
import type { ProgressMap } from "./progress-map.ts";

/**
 * Holds the facts about one execution of a rollout. A command or a Git commit only adds or removes
 * a fact, and `blockers` and `desiredVersion` compute what follows. A run is stored as JSON, with
 * its sites in separate rows. Times are in ms on the hub's clock.
 */
export interface Run {
  /** The id is the rollout's name and a number, as in `pos-3`. */
  id: string;
  rollout: string;
  commit: string;
  /** This is the time that `commit` itself states. It is left out if unknown. */
  committedAt?: number;
  /** This is the rollout file as it was when the run was planned. */
  spec: Rollout;
  target: Target;
  plan: Plan;
  startedAt: number;
  startedBy?: string;
  /** Names who wrote the version, in case a pipeline started the run for that person. */
  author?: string;
  /** Says why a person started the run with `start`. A run that a commit started has no reason. */
  reason?: string;
  /**
   * This time orders the run among rollouts that update the same sites. It defaults to `startedAt`.
   */
  place?: number;
  /** Is true if the run is a return, in which the file stepped back to a proven version. */
  isReturn: boolean;
  /** In a return, the version has proved itself for all sites from the wave with this index on. */
  provenFrom?: number;
  /** In a return, this lists the Jobs that ran at the run's sites and are not undone. */
  ran?: readonly FinishedJob[];
  /**
   * Is set if the rollout has completed with this target before. `records` means that a person
   * started the run only to bring newer site records.
   */
  repeats?: "records" | "sites";
  /**
   * Is set if the run brings each site its newest site record with the version that the site runs.
   * `target` is then only the stable version, for people to read.
   */
  keepsVersions?: true;
  /** Lists the ids of the stops that a person has lifted by asking for the run's version again. */
  lifts?: readonly string[];
  /**
   * Names the rollouts of deleted files whose place this rollout has taken, each with the number of
   * the last run that it has inherited. See `lineage.ts`.
   */
  inherits?: Readonly<Record<string, number>>;
  /** Is set if the run only continues the work of a deleted file under another name. */
  isRenamed?: true;
  /** Such a run may have taken over the revert or abort of the run with this id. */
  stoppedAs?: string;

  /** Says when the run's sites began to prepare, or when its first wave opened. */
  begunAt?: number;
  stage: Stage;
  approvals?: readonly Approval[];
  /** Each approval of takeovers maps the approved sites to the hashes of their diffs. */
  takeovers?: readonly Readonly<Record<string, string>>[];
  /** Lists the indexes of the waves that a person has promoted past their gate. */
  promotedWaves?: readonly number[];
  pauses?: readonly Pause[];
  /**
   * Lists the ids of the blockers, such as a freeze, that a person has allowed this run to pass.
   */
  passes?: readonly string[];
  revert?: Revert;
  /** A file that stepped back from this run has also reverted these earlier versions. */
  passed?: readonly { target: Target; isLocal?: true }[];
  abort?: { who: string; reason: string; at: number };
  /**
   * In a return, this is the term in which a person's `revert` let the sites continue the return.
   */
  confirmedIn?: number;
  /** `by` is the id of the next run, or `NO_SUCCESSOR` if the rollout has ended without a file. */
  superseded?: { by: string; at: number };
  /**
   * While a superseded run has the stable version, sites catch up under these rules of the file.
   */
  catchUp?: SiteRules;
  /** Names the failures or crashes after the run's completion that keep sites from catching up. */
  catchUpPause?: PauseReason;
  /** Says when a person last ended that pause. */
  catchUpResumedAt?: number;
  requests?: readonly PastRequest[];
  /**
   * Lists when sites took a slot in the last minute. It is kept only if the pace has `perMinute`.
   */
  given?: readonly number[];

  /** Holds the sites of the plan and the sites that joined later. */
  sites: ProgressMap;
  /** Summarizes these facts for people. The phase is stored because it records when it started. */
  phase: Phase;
  milestones?: Milestones;
}

/** These settings of a rollout file say when a site starts, and how its result is judged. */
export type SiteRules = Pick<Rollout, "windows" | "pace" | "prepare" | "failure" | "site" | "late"> &
  Partial<Pick<Rollout, "lane">>;

export function rulesOf({ catchUp, spec }: Pick<Run, "catchUp" | "spec">): SiteRules {
  return catchUp ?? spec;
}

/** Says how far a run has come. A pause, a revert or a newer run does not change the stage. */
export type Stage =
  | { kind: "planned" }
  | { kind: "preparing" }
  | { kind: "rolling"; wave: number }
  | { kind: "completed"; at: number };

/** A person, a gate, crashes or a restore can pause a run. The pause lasts until `resume`. */
export interface Pause {
  kind: "person" | "gate" | "crashes" | "restore";
  because: PauseReason;
}

export interface Revert {
  /** The cause is a person, a file that stepped back, or the failures in a wave. */
  because: PauseReason;
  /**
   * Says which sites roll back. `rollout` covers all sites that have the version from this rollout,
   * and `changed` only those that this run has changed. A number covers only the sites that the run
   * has changed in the wave with that index.
   */
  covers: "rollout" | "changed" | number;
  /** Lists the Jobs that ran, because the rollback does not undo them. */
  jobs: readonly FinishedJob[];
  at: number;
  /** This was the hub's term. After a restore, a revert from an earlier term waits for a person. */
  term: number;
  /** Is set if a person has aborted the rollback, so that no further site rolls back. */
  isAborted?: true;
  /** Says when no site was rolling back any more. Offline and held sites roll back later. */
  finishedAt?: number;
  /** Is set if the file only stepped back to other values, which concerns no other rollout. */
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
  | { kind: "paused"; because: PauseReason; since: number }
  | { kind: "reverting"; because: PauseReason; since: number }
  | { kind: "reverted"; because: PauseReason; at: number }
  | { kind: "completed"; at: number }
  | { kind: "aborted"; who: string; reason: string; at: number }
  | { kind: "superseded"; by: string; at: number };

/** Returns true if no command can continue the run. Sites may still catch up to its version. */
export function isFinal({ abort, superseded }: Pick<Run, "abort" | "superseded">): boolean {
  return abort !== undefined || superseded !== undefined;
}

export const NO_SUCCESSOR = "";

/** Returns true if the run's file was deleted, and its rollout has ended with this run. */
export function hasEnded({ superseded }: Pick<Run, "superseded">): boolean {
  return superseded?.by === NO_SUCCESSOR;
}

/** Returns true if the run was reverted or aborted. */
export function isStopped({ revert, abort }: Pick<Run, "revert" | "abort">): boolean {
  return revert !== undefined || abort !== undefined;
}

/** Returns true for a return that nobody has reverted. A revert then only lets it continue. */
export function isUnrevertedReturn({ isReturn, revert }: Pick<Run, "isReturn" | "revert">): boolean {
  return isReturn && revert === undefined;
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
export function isWhollyReverted({ revert, repeats }: Pick<Run, "revert" | "repeats">): boolean {
  return revert?.covers === "rollout" || (revert?.covers === "changed" && repeats === undefined);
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

/**
 * Returns true for the reasons that show that the version does not work, as opposed to reasons such
 * as too few reachable sites.
 */
export function isFailure({ kind }: PauseReason): boolean {
  return kind === "failures" || kind === "cannotPass";
}

export function isForCrashes(why: PauseReason | null | undefined): boolean {
  return why?.kind === "person" && why.crashes === true;
}

/** Returns true if `revertAll` or `revertWave` in the rollout file caused the revert. */
export function isAutomatic({ because }: Pick<Revert, "because">): boolean {
  return isFailure(because);
}

export function hasPause({ pauses }: Pick<Run, "pauses">, kind: Pause["kind"]): boolean {
  return pauses?.some((pause) => pause.kind === kind) === true;
}

export function withPause(run: Run, pause: Pause): Run {
  return { ...run, pauses: [...(run.pauses ?? []), pause] };
}

export function withoutPauses(run: Run, kind: Pause["kind"]): Run {
  return { ...run, pauses: (run.pauses ?? []).filter((pause) => pause.kind !== kind) };
}

/** Opens the wave with this index, or completes the run if there is none. */
export function enterWave(run: Run, wave: number, now: number): Run {
  const stage: Stage = wave < run.plan.waves.length ? { kind: "rolling", wave } : { kind: "completed", at: now };
  return { ...run, stage, begunAt: run.begunAt ?? now };
}
