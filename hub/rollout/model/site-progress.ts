import type { SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import type { ErrorCode } from "../../../shared/errors.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import type { WaitReason } from "./wait.ts";

/** Describes one site within a run, in the form that the database stores. */
export interface SiteProgress {
  /** This is an index into the plan's waves. */
  wave: number;
  outcome: SiteOutcome;
  /** Says when the site got this outcome. */
  since: number;
  /**
   * Says when the site took its slot in the pace. It is null while the run gives the site nothing.
   */
  assignedAt: number | null;
  /** An unfinished update times out at this time. */
  dueAt: number | null;
  code: ErrorCode | null;
  /** Says what the site waits for, unless that is only its turn. */
  waitsFor?: WaitReason;
  /** Explains to people why the site is deferred or ineligible, or cannot roll back. */
  why?: string;
  /** Says when a person asked for a retry. */
  retriedAt?: number;
  /** Says when a person asked a site that was not ready to prepare again. */
  askedAgain?: number;
  /** Is set if the site is ineligible because it cannot run the version, or did not answer. */
  notReady?: true;
  /** This is the version to which the site rolls back, or null if it cannot roll back. */
  rollbackTo?: Pick<Target, "version" | "digest" | "values"> | null;
  /** Says when the site began the version. Only a rolling run notes that. */
  updatedAt?: number;
  /** Says when the site began the version of an earlier run that has not completed. */
  exposedAt?: number;
  /** Is set while an updated site is silent. */
  silentSince?: number;
  /**
   * Is set while the bundle is unhealthy at a site that has committed the version, or that has
   * given it up and is not healthy with its previous version yet. Silence does not end that,
   * and neither does a repair by hand during a suspension.
   */
  isBroken?: true;
  /**
   * Is set until the rollback of such a site has ended, and shows whether the version has failed.
   */
  isRollingBack?: true;
  /** Is set if the hub has given the version to the site again, which it does only once. */
  isSecondTry?: true;
  /**
   * Is set if a person let the run go on while this site of an earlier wave was broken or silent.
   */
  isWaived?: true;
  unhealthyBefore?: EarlierTrouble;
  /** Is set while nothing fails at the site but the workload in `unhealthyBefore`. */
  isExcusable?: true;
  /** Is set if the site has lost a volume claim with this version before its wave had passed. */
  hasLostClaim?: true;
  /** Is set while the site has succeeded, and reports a loss that nobody has accepted. */
  hasLosses?: true;
}

/** Says what was unhealthy at a site when the run gave it the version. */
export interface EarlierTrouble {
  /** This is the short digest of the version that the site ran. */
  digest: string;
  /** This is the object or check that the site named, such as `apps/v1 Deployment shop/till`. */
  workload: string;
  /** Counts the objects that were unhealthy. */
  objects: number;
  /** Is set if more objects were unhealthy in the site's last report about the run's version. */
  hasSpread?: true;
}

export const FAILURES: ReadonlySet<SiteOutcome> = new Set(["failed", "reverted", "timedOut"]);
export const UPDATING: ReadonlySet<SiteOutcome> = new Set(["notified", "applying", "verifying"]);
export const UNDECIDED: readonly SiteOutcome[] = ["pending", "preparing", "ready", ...UPDATING];
/** Sites with these outcomes will never count in this run, so the quorum leaves them out. */
export const NEVER_COUNTED: ReadonlySet<SiteOutcome> = new Set(["ineligible", "ahead", "skipped"]);

/** A broken site can have the outcome of a failure, but its trouble may have another cause. */
export function isFailure(progress: SiteProgress | undefined): boolean {
  return progress !== undefined && FAILURES.has(progress.outcome) && !progress.isBroken;
}

/** Returns true if the site has failed, and its retry waits for the site's window. */
export function awaitsRetry({ retriedAt, waitsFor }: SiteProgress): boolean {
  return retriedAt !== undefined && waitsFor === "window";
}

export function pendingProgress(wave: number, now: number): SiteProgress {
  return { wave, outcome: "pending", since: now, assignedAt: null, dueAt: null, code: null };
}

/** Returns what a later run must know of the site, or nothing if the site never had the version. */
export function exposureOf({ updatedAt, exposedAt = updatedAt }: SiteProgress): Pick<SiteProgress, "exposedAt"> {
  return exposedAt === undefined ? {} : { exposedAt };
}

/** A verdict is the result of one evaluation, before times and deadlines are added. */
export interface SiteVerdict {
  outcome: SiteOutcome;
  code: ErrorCode | null;
  waitsFor?: WaitReason | undefined;
  why?: string | undefined;
  notReady?: true;
  /** Is true if the run has given the site a version. */
  isAssigned?: boolean;
  /** Is set if the site is updating, but waits for one of its nodes. */
  awaitsNode?: true;
}

export const PENDING: SiteVerdict = { outcome: "pending", code: null };

/**
 * Sites with these outcomes may count later. The quorum limits how many of them a wave can do
 * without.
 */
export const UNAVAILABLE: readonly SiteOutcome[] = ["offline", "held", "deferred"];
