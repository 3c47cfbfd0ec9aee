import type { FinishedJob, SiteSample } from "../../../shared/contract/api/run-status.ts";
import type { Reason } from "./reason.ts";

/** The gates leave this beside the phase of a run. Each step computes it, and it is not stored. */
export interface RunOutlook {
  /**
   * Lists everything that holds the run. The first reason is the one that people must know. The
   * list is empty if the run has completed, is reverted, or has ended.
   */
  heldBy: readonly Reason[];
  siteSummary: SiteSummary;
}

/** Has what people read about the sites of a run, apart from the sites that a reason names. */
export interface SiteSummary {
  /** The gates do not count these sites, because they were unhealthy before the update. */
  excused?: readonly string[];
  /** These sites had begun their update before the run was paused. */
  finishing?: SiteSample;
  /** These sites stay on a reverted version, because the revert does not cover them. */
  keeping?: SiteSample;
  /** Is set in the phase `completed`. */
  completion?: Completion;
  /** Is set in the phases `reverting` and `reverted`. */
  rollback?: Rollback;
}

export interface Completion {
  healthy: number;
  of: number;
  /** These sites still get the version when they can, unless `fleetPaused` or `stopped` is set. */
  behind: SiteSample;
  /** If all sites are updated by USB drive, `updated` had the version at their last visit. */
  byDrive?: { updated: number; of: number };
  fleetPaused?: true;
  /** Another rollout has reverted or aborted the version. */
  stopped?: Reason;
  /** Is set if the figures cover only the sites that a person with a limited role may see. */
  partial?: true;
}

export interface Rollback extends Pick<Completion, "partial"> {
  because: Reason;
  /** So many of the `of` sites run their previous version again. */
  back: number;
  of: number;
  behind: SiteSample;
  /** These sites cannot roll back. */
  left: readonly string[];
  jobs: readonly FinishedJob[];
}

/** The phase says all that there is to say about a run that was aborted or superseded. */
export const FINAL_OUTLOOK: RunOutlook = { heldBy: [], siteSummary: {} };
