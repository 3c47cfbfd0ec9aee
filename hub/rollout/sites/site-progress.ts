import type { SiteOutcome } from "../../../shared/documents/rollout.ts";
import type { ErrorCode } from "../../../shared/errors.ts";
import type { Target } from "../../common/waves/plan.ts";

/** One site within a run, as the database has it. */
export interface SiteProgress {
  /** Index into the plan's waves. */
  wave: number;
  outcome: SiteOutcome;
  /** When the site got this outcome. */
  since: number;
  /** When the site took its place in the pace; null while the run gives it nothing. */
  assignedAt: number | null;
  /** When an update that is not finished times out. */
  dueAt: number | null;
  code: ErrorCode | null;
  /** For people: why the site is deferred or ineligible, or cannot go back. */
  why?: string;
  /** When a person asked for a retry. */
  retriedAt?: number;
  /** When a person asked a site that was not ready to prepare again. */
  askedAgain?: number;
  /** The site is ineligible because it cannot run the version, or did not answer whether it can. */
  notReady?: true;
  /** In a rollback, the version to which the site goes back; null if it cannot go back. */
  returnTo?: Pick<Target, "version" | "digest" | "values"> | null;
}

export const FAILURES: ReadonlySet<SiteOutcome> = new Set(["failed", "reverted", "timedOut"]);
export const UPDATING: ReadonlySet<SiteOutcome> = new Set(["notified", "applying", "verifying"]);

export function pendingProgress(wave: number, now: number): SiteProgress {
  return { wave, outcome: "pending", since: now, assignedAt: null, dueAt: null, code: null };
}

/** What one evaluation finds, before times and deadlines are added. */
export interface SiteVerdict {
  outcome: SiteOutcome;
  code: ErrorCode | null;
  why?: string | undefined;
  notReady?: true;
  /** The run has given the site a version. */
  isAssigned?: boolean;
  /** It updates, but waits for one of its nodes. */
  awaitsNode?: true;
}
