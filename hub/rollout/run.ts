import type { Rollout } from "../../shared/documents/rollout.ts";
import type { FinishedJob, PauseReason } from "../common/contract/run-status.ts";
import type { Plan, Target } from "../common/waves/plan.ts";
import type { PastRequest } from "../fleet/requests.ts";
import type { ProgressMap } from "./sites/progress-map.ts";

/**
 * The facts about one execution of a rollout. A command or a commit only adds or removes a fact;
 * `blockers` and `desiredVersion` compute what follows from them. A run is stored as JSON, with its
 * sites in rows of their own. Times are ms of the hub's clock.
 */
export interface Run {
  /** The rollout's name and a number: `pos-3`. */
  id: string;
  rollout: string;
  commit: string;
  /** When that commit was made, by its own account; left out where it is not known. */
  committedAt?: number;
  /** The rollout file as it was when the run was planned. */
  spec: Rollout;
  target: Target;
  plan: Plan;
  startedAt: number;
  startedBy?: string;
  /** Who wrote the version, where a pipeline may have started the run for them. */
  author?: string;
  /** Why a person started the run with `start`. A commit gives no reason. */
  reason?: string;
  /** Its place among rollouts that update the same sites, as a time. Left out: `startedAt`. */
  place?: number;
  /** The run is a return: the file went back to a version that has proved itself. */
  back: boolean;
  /** In a return, the version has proved itself for all sites of this wave and the later ones. */
  provenFrom?: number;
  /** In a return, the Jobs that ran at its sites and are not undone. */
  ran?: readonly FinishedJob[];
  /**
   * The rollout has completed with this target before. With `records`, a person started the run
   * only to bring newer site records.
   */
  repeats?: "records" | "sites";
  /** The ids of the stops of its version that a person has lifted by asking for it again. */
  lifts?: readonly string[];

  /** When its sites began to prepare, or its first wave opened. */
  begunAt?: number;
  stage: Stage;
  approvals?: readonly Approval[];
  pauses?: readonly Pause[];
  /** The ids of the blockers, such as a freeze, that a person has allowed this run to pass. */
  passes?: readonly string[];
  revert?: Revert;
  abort?: { who: string; reason: string; at: number };
  /** In a return, the term in which a person's `revert` let the sites go on with it. */
  confirmedIn?: number;
  superseded?: { by: string; at: number };
  requests?: readonly PastRequest[];
  /** When sites took a place in the last minute. It is kept only for `perMinute` of the pace. */
  given?: readonly number[];

  /** The sites of the plan, and those that joined later. */
  sites: ProgressMap;
  /** What people see of all these facts. It is stored because it says since when it is so. */
  phase: Phase;
  milestones?: Milestones;
}

/** How far a run has come. A pause, a revert or a newer run leaves this as it is. */
export type Stage =
  | { kind: "planned" }
  | { kind: "preparing" }
  | { kind: "rolling"; wave: number }
  | { kind: "completed"; at: number };

/** A pause of one run, which a person, a gate or a restore has set. It holds until `resume`. */
export interface Pause {
  kind: "person" | "gate" | "restore";
  because: PauseReason;
}

export interface Revert {
  /** A person, the file that went back, or the failures of an automatic rollback. */
  because: PauseReason;
  /**
   * The sites that go back: all that have the version from this rollout, only those that the run
   * has changed, or only those that it has changed in the wave with this index.
   */
  covers: "rollout" | "changed" | number;
  /** Jobs that ran and are not undone. */
  jobs: readonly FinishedJob[];
  at: number;
  /** The term of the hub. After a restore, a revert of an earlier term waits for a person. */
  term: number;
  /** A person has aborted the rollback, so no further site goes back. */
  isAborted?: true;
  /** When no site was on its way back any more. Offline and held sites go back later. */
  finishedAt?: number;
  /** The version that most sites ran then, which sites get that join later. */
  forNewSites?: Pick<Target, "digest" | "values">;
}

/** When a run first got there, ms. Its phase does not tell, because a newer run supersedes it. */
export interface Milestones {
  /** It paused because of failures, or people stopped it or took it back. */
  failed?: number;
  completed?: number;
  reverted?: number;
}

export interface Approval {
  /** Index of the wave that was approved. The index after the last wave is the end of the run. */
  opens: number;
  who: string;
  /** Other names and addresses that may be those of `who`. */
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

/** Whether the run will never give its version to a site again, and no command changes that. */
export function isFinal({ abort, superseded }: Pick<Run, "abort" | "superseded">): boolean {
  return abort !== undefined || superseded !== undefined;
}

/** Index of the wave that is open, also while the run is paused; null if no wave is. */
export function openWave(run: Pick<Run, "stage" | "revert" | "abort" | "superseded">): number | null {
  return run.stage.kind === "rolling" && run.revert === undefined && !isFinal(run) ? run.stage.wave : null;
}

/** Whether sites prepare, update or go back in this run, or will do so after a pause. */
export function isUnderWay(run: Run): boolean {
  if (isFinal(run)) return false;
  if (run.revert !== undefined) return run.revert.finishedAt === undefined;
  return run.stage.kind === "preparing" || run.stage.kind === "rolling";
}

/** These show that the version does not work. Others say that too few sites can be seen. */
export function isFailure({ kind }: PauseReason): boolean {
  return kind === "failures" || kind === "cannotPass";
}

/** Whether `revertAll` or `revertWave` has made the revert. */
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
