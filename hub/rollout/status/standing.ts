import type { BehindReason } from "../../../shared/texts/behind-reasons.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import type { LateSites } from "../model/run.ts";

/** Says which versions a rollout has at the moment, and which of its sites run neither of them. */
export interface Standing {
  rollout: string;
  bundle: string;
  /** This is the newest version that has completed in the rollout, and was not reverted there. */
  stable: StableVersion | null;
  /** After a merge of files, these runs have the stable versions for the other selectors. */
  otherStables?: readonly string[];
  /** These runs have the versions that sites need as their next step. */
  steps?: readonly string[];
  /**
   * Is set if the rollout's file was deleted, and holds the sites that the rollout still serves.
   */
  serves?: ReadonlySet<string>;
  /** This is the version of the newest run, until that run completes. */
  candidate: { run: string; target: Target } | null;
  /** Is true if the version in the file is stopped, so that `start` would lift a stop. */
  isStopped: boolean;
  /** Is set if a person has stopped that version in another rollout, without stopping it here. */
  isStoppedElsewhere?: true;
  /** The keys are site ids. */
  behind: ReadonlyMap<string, Behind>;
}

export interface StableVersion {
  run: string;
  target: Target;
  /** Is true if the version is stopped, so that only sites that run nothing get it. */
  isStopped: boolean;
  /** Names the failures or crashes that have paused the catching up, until `rollout resume`. */
  pausedBy: LateSites["pause"];
}

/** Says why a site runs neither the stable version nor the candidate of its rollout. */
export interface Behind {
  reason: BehindReason;
  /** Adds a clause for people, such as `it needs base 1.2.0 or newer, and the site has 1.1.0`. */
  why?: string | undefined;
}
