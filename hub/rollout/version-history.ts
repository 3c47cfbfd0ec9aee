import { compareVersionOrder, type VersionOrder } from "../../shared/documents/schema-types.ts";
import type { Target } from "../common/waves/plan.ts";
import { versionKey } from "../fleet/commits.ts";
import type { AnyRun } from "./archived-run.ts";
import { phaseBeforeRestore } from "./phase.ts";
import { runNumber } from "./run-id.ts";

/** What a rollout has done with the versions of a bundle. Keys are those of `versionKey`. */
export interface VersionHistory {
  /** Undefined before the first run. */
  highest: VersionOrder | undefined;
  /** Versions that passed all waves and were not taken back since, and when they first did. */
  completed: ReadonlyMap<string, { target: Target; at: number }>;
  /** By a revert, or by a lower version in the file. A rollback sends no site to these. */
  takenBack: ReadonlyMap<string, Target>;
  /** Runs that were reverted or aborted, where no later run had their version. */
  stopped: ReadonlyMap<string, AnyRun>;
}

export function versionHistory(runs: Iterable<AnyRun>, rollout: string, bundle: string): VersionHistory {
  const own = [...runs].filter((run) => run.rollout === rollout && run.target.bundle === bundle);
  const completed = new Map<string, { target: Target; at: number }>();
  const takenBack = new Map<string, Target>();
  const stopped = new Map<string, AnyRun>();
  const takeBack = (target: Target) => {
    completed.delete(versionKey(target));
    takenBack.set(versionKey(target), target);
  };
  let [last, highest]: [Target | undefined, VersionOrder | undefined] = [undefined, undefined];
  for (const run of own.toSorted((a, b) => runNumber(a.id) - runNumber(b.id))) {
    const { target } = run;
    const key = versionKey(target);
    if (last !== undefined && compareVersionOrder(target.pair, last.pair) < 0) takeBack(last);
    takenBack.delete(key);
    stopped.delete(key);
    const at = completedAt(run);
    if (at !== undefined && !completed.has(key)) completed.set(key, { target, at });
    if (run.takesBack ?? wasReverted(run)) takeBack(target);
    const wasStopped = run.takesBack !== undefined || wasReverted(run) || run.phase.kind === "aborted";
    if (wasStopped && !completed.has(key)) stopped.set(key, run);
    if (highest === undefined || compareVersionOrder(target.pair, highest) > 0) highest = target.pair;
    last = target;
  }
  return { highest, completed, takenBack, stopped };
}

/** When the rollout first completed with this content, with any values; undefined if it has not. */
export function completionOf({ completed }: VersionHistory, digest: string): number | undefined {
  return [...completed.values()].find(({ target }) => target.digest === digest)?.at;
}

/** Runs of 0.1.0 have no milestones. */
function completedAt(run: AnyRun): number | undefined {
  const phase = phaseBeforeRestore(run);
  return run.milestones?.completed ?? (phase.kind === "completed" ? phase.at : undefined);
}

/** For runs from before 0.4.0, which have no `takesBack`. */
function wasReverted(run: AnyRun): boolean {
  const { kind } = phaseBeforeRestore(run);
  return kind === "reverting" || kind === "reverted" || run.milestones?.reverted !== undefined;
}
