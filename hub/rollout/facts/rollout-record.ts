import { compareVersionOrder, type VersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import { compareVersions } from "../../../shared/version-order.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { isSameVersion, versionKey } from "../../fleet/commits.ts";
import type { AnyRun } from "../model/archived-run.ts";
import { keepsVersions } from "../model/purpose.ts";
import { isWhollyReverted } from "../model/run.ts";
import { comesAfter } from "./lineage.ts";
import { type Stop, stopsBy } from "./stops.ts";

/**
 * Holds what belongs to a rollout, and not to one of its runs. The record is computed from the
 * rollout's runs and from those that it has inherited, so a renamed file has the same record.
 *
 * Three facts stay on runs, because a rollout can have several of each. The stable version and each
 * step have their own pause of the catching up. A place in the queue ends with its run. Each stop
 * has the run that people revert or abort, and each part of a split file takes these commands
 * separately.
 */
export interface RolloutRecord {
  name: string;
  /** Is true if the rollout's file was deleted, whether or not the rollout has ended. */
  isDeleted: boolean;
  /**
   * This is the rollout's highest version. The rollout may downgrade sites from versions up to it.
   */
  highest: Target;
  /** Among the rollout's versions, this one was published last. Sites check this order. */
  lastPublished: VersionOrder;
  /**
   * Holds the run that has completed the newest version that the rollout has not reverted since.
   * After a merge of files, it holds such a run for each of them, the newest first.
   */
  stables: readonly AnyRun[];
  /** Holds the runs that have completed a version that is not reverted here, the newest last. */
  proven: readonly AnyRun[];
  /** This is the id of the newest run that had a version of the file. */
  newest: string;
  /** The values that site records had at this time have passed all waves. */
  completedAt: number;
  /** Holds the versions that have ever completed. */
  completed: ReadonlySet<string>;
  /**
   * Holds the versions that the rollout has reverted, and has not run again. Its sites leave such a
   * version even if the stop has ended in another rollout.
   */
  reverted: ReadonlyMap<string, Pick<Stop, "run" | "target">>;
  /** Says when a run of the rollout last began, or is 0 if none has begun. */
  begunAt: number;
  /** This is the last run before the file began to name its present version. */
  replaced: AnyRun | undefined;
  /** Maps each version to its last run, in the order in which the file first named the versions. */
  versions: ReadonlyMap<string, AnyRun>;
  /** Says when the file last changed to each version. An edit of another line does not count. */
  namedAt: ReadonlyMap<string, number>;
}

/**
 * `runs` are sorted oldest first, and the first of them has a version of the file. What a run in
 * `ofSuccessors` has reverted is not stable in a rollout without a file either.
 */
export function rolloutRecord(
  { name, isDeleted }: Pick<RolloutRecord, "name" | "isDeleted">,
  runs: readonly AnyRun[],
  ofSuccessors: readonly AnyRun[],
): RolloutRecord {
  const [versions, completed] = [new Map<string, AnyRun>(), new Set<string>()];
  const reverted = new Map<string, Pick<Stop, "run" | "target">>();
  const namedAt = new Map<string, number>();
  let newest = runs[0] as AnyRun;
  let highest = newest.target;
  let lastPublished = newest.target.pair;
  let replaced: AnyRun | undefined;
  let begunAt = 0;
  let good: AnyRun[] = [];
  for (const run of runs) {
    const { target, stage, revert } = run;
    if (stage.kind === "completed" && revert === undefined) good.push(run);
    if (keepsVersions(run)) continue;
    const version = versionKey(target);
    if (stage.kind === "completed") completed.add(version);
    if (compareVersions(target, highest) > 0) highest = target;
    if (compareVersionOrder(target.pair, lastPublished) > 0) lastPublished = target.pair;
    const isChange = versionKey(newest.target) !== version;
    if (isChange) replaced = newest;
    if (isChange || !namedAt.has(version)) namedAt.set(version, run.startedAt);
    // A new name must not take sites from the other rollouts that select them.
    if (run.renamed === undefined) begunAt = Math.max(begunAt, run.begunAt ?? 0);
    newest = run;
    versions.set(version, run);
    reverted.delete(version);
    for (const bad of revertedBy(run)) reverted.set(versionKey(bad), { run, target: bad });
    good = withoutReverted(good, run);
  }
  good = ofSuccessors.reduce(withoutReverted, good);
  return {
    name,
    isDeleted,
    highest,
    lastPublished,
    stables: stablesAmong(good, newest),
    proven: good.filter((run) => !keepsVersions(run)),
    newest: newest.id,
    completedAt: completionTime(good.at(-1)),
    completed,
    reverted,
    begunAt,
    replaced,
    versions,
    namedAt,
  };
}

function revertedBy(run: AnyRun): Target[] {
  return isWhollyReverted(run) ? stopsBy(run).map(({ target }) => target) : [];
}

function withoutReverted(good: AnyRun[], run: AnyRun): AnyRun[] {
  const bad = revertedBy(run);
  const isReverted = (earlier: AnyRun): boolean =>
    !keepsVersions(earlier) && comesAfter(run, earlier.id) && bad.some((each) => isSameVersion(earlier.target, each));
  return bad.length === 0 ? good : good.filter((each) => !isReverted(each));
}

/**
 * A completed run replaces the stable versions before it in its history. An inherited version does
 * not count if it is a removal, or higher than the version that the file names now.
 */
function stablesAmong(good: readonly AnyRun[], newest: AnyRun): AnyRun[] {
  const stables: AnyRun[] = [];
  const later: AnyRun[] = [];
  for (const run of good.toReversed()) {
    const { id, rollout, target } = run;
    const isInherited = rollout !== newest.rollout;
    if (keepsVersions(run) || later.some((each) => comesAfter(each, id))) continue;
    if (isInherited && compareVersions(target, newest.target) > 0) continue;
    later.push(run);
    if (!isInherited || !target.removes) stables.push(run);
  }
  return stables.toSorted((a, b) => completionTime(b) - completionTime(a));
}

function completionTime(run: AnyRun | undefined): number {
  return run?.stage.kind === "completed" ? run.stage.at : 0;
}
