import type { SiteOutcome } from "../../../shared/documents/rollout.ts";
import type { ErrorCode } from "../../../shared/errors.ts";

/** One site within a run, as the database has it. */
export interface SiteProgress {
  /** Index into the plan's waves. */
  wave: number;
  outcome: SiteOutcome;
  /** When the site got this outcome. */
  since: number;
  /** When the run assigned its target; null if it has not, or has withdrawn it. */
  assignedAt: number | null;
  /** When an update that is not finished times out. */
  dueAt: number | null;
  code: ErrorCode | null;
  /** When a person asked for a retry. */
  retriedAt?: number;
  /** When a person asked a site that was not ready to prepare again. */
  askedAgain?: number;
  /** The site is ineligible because it cannot run the version, or did not answer whether it can. */
  notReady?: true;
  /** In a rollback: index into `returnTargets` of the run; null if the site cannot go back. */
  returnTo?: number | null;
  /** The site record with which it goes back. */
  record?: number;
  /** Why it cannot go back. */
  why?: string;
}

export function pendingProgress(wave: number, now: number): SiteProgress {
  return { wave, outcome: "pending", since: now, assignedAt: null, dueAt: null, code: null };
}
