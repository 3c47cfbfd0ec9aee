import type { Rollout } from "../../shared/documents/rollout.ts";
import type { VersionOrder } from "../../shared/documents/schema-types.ts";
import type { ErrorCode } from "../../shared/errors.ts";
import type { RunVerb } from "../../shared/run-verbs.ts";
import { type BlockingRun, type FinishedJob, type PauseReason } from "../common/contract/run-status.ts";
import { type Plan, type Target } from "../common/waves/plan.ts";
import type { Assigned } from "../fleet/site.ts";
import type { ProgressMap } from "./sites/progress-map.ts";

/**
 * One execution of a rollout. Stored as JSON, with its sites in rows of their own. Times are ms of
 * the hub's clock.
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
  /** When its sites began to prepare, or its first wave opened. */
  begunAt?: number;
  phase: Phase;
  milestones?: Milestones;
  /** The sites of the plan, and those that joined later. */
  sites: ProgressMap;
  /** A return to an older version: it needs no soak, window, preparation or `after`. */
  back: boolean;
  /** Of the earlier runs of this rollout. The run takes sites down from versions up to this one. */
  highest?: VersionOrder;
  /**
   * Versions that the rollout took back before this run, as `versionKey`. No site returns to them.
   */
  takenBack?: readonly string[];
  /** The same of aborted ones. Sites may return to them, but a new site gets none of them. */
  aborted?: readonly string[];
  /**
   * Set by its rollback. False: the version stays at some sites by intent, as with `revertWave`.
   */
  takesBack?: boolean;
  /**
   * The rollout has completed with this target before. `records`: a person started the run to bring
   * newer site records, and a revert takes back only these. `sites`: any other run.
   */
  repeats?: "records" | "sites";
  /** While the fleet is paused. `isLifted`: a person has let this run go on. */
  fleetPause?: { who: string; reason: string; isLifted?: true };
  startedBy?: string;
  /** Who wrote the version, where a pipeline may have started the run for them. */
  author?: string;
  /** In a return: the sites of this wave and all later ones ran the target when it was planned. */
  unchangedFrom?: number;
  /** Why a person started it. A commit gives no reason. */
  reason?: string;
  approvals?: readonly Approval[];
  /** In a return: Jobs that ran at its sites and are not undone. */
  ran?: readonly FinishedJob[];
  /** Targets of earlier runs of the bundle, which a rollback can go back to. */
  known?: readonly Target[];
  /**
   * When sites were assigned the target in the last minute. Kept only for `perMinute` of the pace.
   */
  given?: readonly number[];
  /** Its place among rollouts that update the same sites, as a time. Left out: `startedAt`. */
  place?: number;
  /** The run that it waits for before it starts. */
  behind?: BlockingRun | null;
  /** By rollout in `after`: when it completed with the same version. */
  promoted?: Readonly<Record<string, number>>;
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
  | { kind: "paused"; because: PauseReason; resume: ResumePoint; since: number }
  | ({ kind: "reverting"; since: number } & Rollback)
  /**
   * `forNewSites`: index into `returnTargets` of what most sites run since; null if there is none.
   */
  | ({ kind: "reverted"; at: number; forNewSites?: number | null } & Rollback)
  | { kind: "completed"; at: number }
  | { kind: "aborted"; who: string; reason: string; at: number }
  /** `rollback`: it still sends sites back, until the newer runs reach them. */
  | { kind: "superseded"; by: string; at: number; rollback?: Rollback };

/** Where a paused run continues. */
export interface ResumePoint {
  wave: number;
  /** No wave had opened yet. */
  before?: "planned" | "preparing";
  /** A restored hub suspended the run in this phase. */
  to?: SettledPhase;
}

/** In these phases a run opens no more waves. */
export type SettledPhase = Extract<Phase, { kind: "completed" | "reverting" | "reverted" }>;

export interface Rollback {
  /** Index of the wave whose sites go back; null: all. */
  wave: number | null;
  because: PauseReason;
  /** Jobs that ran and are not undone. */
  jobs: readonly FinishedJob[];
}

/** What happened since the last step. */
export type RunInput =
  | RunAction
  | { kind: "file"; words: string }
  | { kind: "superseded"; by: Pick<Run, "id" | "target" | "back"> }
  /** The run before was paused for this reason. */
  | { kind: "inheritedPause"; because: PauseReason }
  | { kind: "fleetPause"; pause: Run["fleetPause"] }
  /** The run waits for another run than before, or for none. */
  | { kind: "queue"; behind: BlockingRun | null }
  /** A rollout in `after` completed with the same version. Null: it has taken that back. */
  | { kind: "promoted"; rollout: string; at: number | null };

/**
 * What a person asks of a run. `wave` is the one that the person saw open; if it is not open now,
 * the hub refuses.
 */
export type RunAction = Pick<Approval, "who" | "aliases" | "reason"> & { wave?: string } & (
    | { kind: Exclude<RunVerb, "skip"> }
    | { kind: "skip"; site: string }
  );

/**
 * What the hub must do after it has stored the run. Steps repeat an effect until the site's stored
 * assignments show that it is done. Only notices come once.
 */
export type Effect =
  | {
      kind: "assign";
      run: string;
      site: string;
      bundle: string;
      target: Target;
      back: boolean;
      /** When a person asked for one more try of a version that failed at the site. */
      retry?: number;
      /** In a rollback: the site record with which the site returns. */
      returnsWith?: number;
      keptFrom?: Assigned["keptFrom"];
    }
  /** Let runs assign the version again from which a person has sent the site back. */
  | { kind: "allow"; run: string; site: string; bundle: string }
  /** Remove an assignment that the site has not acknowledged. */
  | { kind: "withdraw"; run: string; site: string; bundle: string }
  /** The site acknowledged the assignment: an update in progress continues, and no other begins. */
  | { kind: "end"; run: string; site: string; bundle: string }
  /** Ask the site to prepare the target. */
  | { kind: "prepare"; run: string; site: string; bundle: string; target: Target; retry?: true }
  | { kind: "unprepare"; run: string; site: string; bundle: string }
  /**
   * Assign the same version again, with the site's current record. `retry`: also if it failed there
   * before.
   */
  | { kind: "again"; run: string; site: string; bundle: string; retry?: true }
  | { kind: "notice"; words: string; site: string | null; code: ErrorCode | null; who?: string };
