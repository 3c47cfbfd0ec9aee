import { keepsVersions } from "../../rollout/model/purpose.ts";
import type { Run } from "../../rollout/model/run.ts";

/**
 * These are the four DORA metrics (dora.dev) for a bundle. A deployment is a run that began to
 * update sites. A run that only brings site records neither delivers a version nor ends a failure.
 */
export interface Delivery {
  /** Counts the runs that completed. */
  deployments: number;
  /**
   * This is the median time from the Git commit to the run's completion, or null if none completed.
   */
  leadTimeMs: number | null;
  /** This is the share of failed runs among those that completed or failed, or null without any. */
  failureRatio: number | null;
  /**
   * This is the median time from a failure until the sites were updated or rolled back. It is null
   * if no failure has been resolved.
   */
  restoreTimeMs: number | null;
}

/** The API and the metrics show the last 30 days. */
export const DELIVERY_WINDOW_MS = 30 * 86_400_000;

type FinishedRun = Pick<Run, "rollout" | "startedAt" | "begunAt" | "committedAt" | "milestones" | "phase" | "purpose">;

/**
 * Counts what happened after `since`. `runs` must belong to one bundle and be sorted oldest first.
 * `isReverted` also knows the versions that the revert of a later run has passed.
 */
export function deliveryOf<Each extends FinishedRun>(
  runs: readonly Each[],
  since: number,
  isReverted: (run: Each) => boolean,
): Delivery {
  const begun = runs
    .filter((run) => run.begunAt !== undefined && !keepsVersions(run))
    .map((run) => ({ run, ...milestonesOf(run) }));
  const completed = begun.filter(({ completed: at }) => at !== undefined && at >= since);
  const failed = begun.filter(({ failed: at }) => at !== undefined && at >= since);
  // The committer's clock may be ahead, which must not give a negative time.
  const leadTimes = completed.map(({ run, completed: at = 0 }) => Math.max(0, at - (run.committedAt ?? run.startedAt)));
  const restoreTimes = failed.flatMap((failure) => {
    const { run, failed: failedAt = 0, reverted } = failure;
    const completions = begun.flatMap((other) => (other.run.rollout === run.rollout ? [other.completed] : []));
    const ends = [reverted, ...completions].filter((at) => at !== undefined && at >= failedAt);
    return ends.length === 0 ? [] : [Math.min(...ends.map(Number)) - failedAt];
  });
  const ended = new Set([...completed, ...failed]).size;
  const bad = new Set([...failed, ...completed.filter(({ run }) => isReverted(run))]).size;
  return {
    deployments: completed.length,
    leadTimeMs: median(leadTimes),
    failureRatio: ended === 0 ? null : bad / ended,
    restoreTimeMs: median(restoreTimes),
  };
}

/** If a stored run has no milestones, its phase still shows how it has ended. */
function milestonesOf({ milestones, phase }: FinishedRun): NonNullable<Run["milestones"]> {
  if (milestones !== undefined) return milestones;
  if (phase.kind === "completed") return { completed: phase.at };
  return phase.kind === "reverted" ? { failed: phase.at, reverted: phase.at } : {};
}

function median(values: readonly number[]): number | null {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = Math.floor(sorted.length / 2);
  const upper = sorted[middle];
  if (upper === undefined) return null;
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? upper) + upper) / 2;
}
