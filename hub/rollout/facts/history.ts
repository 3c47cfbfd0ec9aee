import {
  compareVersionOrder,
  type LabelSelector,
  shortenDigest,
  type VersionOrder,
} from "../../../shared/documents/schema-types.ts";
import { compareVersions } from "../../../shared/version-order.ts";
import type { Target } from "../../common/waves/plan.ts";
import { isSameVersion, versionKey } from "../../fleet/commits.ts";
import type { AnyRun } from "../model/archived-run.ts";
import { isAboutRecords, keepsVersions } from "../model/purpose.ts";
import { isStopped, isWhollyReverted } from "../model/run.ts";
import { comesAfter, inheritsFrom, lineagesOf, positionOf } from "./lineage.ts";

/**
 * Summarizes what all runs of one bundle say about its versions. Each version is identified by its
 * `versionKey`.
 */
export interface History {
  /** Lists the stops in effect, by version. A stop ends when its version has completed again. */
  stops: ReadonlyMap<string, readonly Stop[]>;
  /**
   * Lists the completions by digest, oldest first. A completion is dropped when its rollout stops
   * the version.
   */
  completions: ReadonlyMap<string, readonly Completion[]>;
  /** Maps each version to the newest run that had it. */
  lastRuns: ReadonlyMap<string, AnyRun>;
  rollouts: ReadonlyMap<string, RolloutHistory>;
  /** Holds the short digests of the versions that remove the bundle. */
  removals: ReadonlySet<string>;
  /** If this is false, no site has to be checked for a rollback. */
  hasReverts: boolean;
}

/** Records that a version was reverted or aborted, so that no further site gets it. */
export interface Stop {
  id: string;
  run: AnyRun;
  /** This is the run's target, or an earlier version that the file passed when it stepped back. */
  target: Target;
  /** A local stop reaches only its own rollout, and the candidates that wait for it by `after`. */
  isLocal: boolean;
  /** Names the run's rollout, and those that have inherited the run. */
  rollouts: readonly string[];
  /** In these rollouts, a person has asked for the version again. */
  liftedIn: ReadonlySet<string>;
}

export interface Completion {
  rollout: string;
  version: string;
  at: number;
  /** This is undefined for runs that a hub before 0.5.0 has archived. */
  selector: LabelSelector | undefined;
}

/** The history of a rollout includes the runs that it has inherited from deleted files. */
export interface RolloutHistory {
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
}

/** `deleted` names the rollouts whose file was deleted. */
export function historyOf(runsOfBundle: Iterable<AnyRun>, deleted: ReadonlySet<string> = new Set()): History {
  const all = [...runsOfBundle].toSorted((a, b) => positionOf(a) - positionOf(b));
  const runs = all.filter((run) => !keepsVersions(run));
  const lineages = lineagesOf(all);
  const heirs = [...lineages.values()].flatMap((each) => (each.at(-1)?.inherits ? (each.at(-1) as AnyRun) : []));
  const rolloutsOf = ({ id, rollout }: AnyRun): string[] => [
    rollout,
    ...heirs.flatMap((heir) => (heir.rollout !== rollout && comesAfter(heir, id) ? heir.rollout : [])),
  ];
  const lifting = Map.groupBy(
    runs.flatMap((run) => run.lifts.map((id) => ({ id, run }))),
    ({ id }) => id,
  );
  const stops = new Map<string, Stop[]>();
  const completions = new Map<string, Completion[]>();
  const lastRuns = new Map<string, AnyRun>();
  for (const run of runs) {
    const { target, stage } = run;
    const [version, rollouts] = [versionKey(target), rolloutsOf(run)];
    if (stage.kind === "completed") {
      const added = rollouts.map((rollout) => ({ rollout, version, at: stage.at, selector: selectorOf(run) }));
      completions.set(target.digest, [...(completions.get(target.digest) ?? []), ...added]);
    }
    for (const stop of stopsBy(run)) {
      const [stopped, { digest }] = [versionKey(stop.target), stop.target];
      const lifters = (lifting.get(stop.id) ?? []).map((each) => each.run);
      const liftedIn = new Set(lifters.flatMap(rolloutsOf));
      if (!lifters.some((each) => each.stage.kind === "completed"))
        stops.set(stopped, [...(stops.get(stopped) ?? []), { ...stop, rollouts, liftedIn }]);
      const others = completions
        .get(digest)
        ?.filter((each) => !rollouts.includes(each.rollout) || each.version !== stopped);
      completions.set(digest, others ?? []);
    }
    if (run.startedAt >= (lastRuns.get(version)?.startedAt ?? 0)) lastRuns.set(version, run);
  }
  const rollouts = new Map(
    [...lineages].map(([rollout, own]) => {
      const ofSuccessors = deleted.has(rollout) ? runs.filter((run) => inheritsFrom(run, rollout)) : [];
      return [rollout, historyOfRollout(own, ofSuccessors)];
    }),
  );
  const removals = new Set(runs.flatMap(({ target }) => (target.removes ? shortenDigest(target.digest) : [])));
  return { stops, completions, lastRuns, rollouts, removals, hasReverts: all.some(({ revert }) => revert) };
}

/**
 * `runs` are sorted oldest first, and the first of them has a version of the file. What a run in
 * `ofSuccessors` has reverted is not stable in a rollout without a file either.
 */
function historyOfRollout(runs: readonly AnyRun[], ofSuccessors: readonly AnyRun[]): RolloutHistory {
  const [versions, completed] = [new Map<string, AnyRun>(), new Set<string>()];
  const reverted = new Map<string, Pick<Stop, "run" | "target">>();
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
    if (versionKey(newest.target) !== version) replaced = newest;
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
    highest,
    lastPublished,
    stables: stablesAmong(good, newest),
    newest: newest.id,
    completedAt: completionTime(good.at(-1)),
    completed,
    reverted,
    begunAt,
    replaced,
    versions,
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

/** Returns undefined for a run that a hub before 0.5.0 has archived. */
export function selectorOf(run: AnyRun): LabelSelector | undefined {
  return "spec" in run ? run.spec.sites : run.selector;
}

function stopsBy(run: AnyRun): Omit<Stop, "rollouts" | "liftedIn">[] {
  if (!stopsVersion(run)) return [];
  const passed = run.alsoReverted.map(({ target, isLocal = false }) => {
    return { id: `${stopId(run)} ${versionKey(target)}`, run, target, isLocal };
  });
  return [{ id: stopId(run), run, target: run.target, isLocal: run.revert?.isLocal === true }, ...passed];
}

/** A revert after an abort is a new stop. */
export function stopId({ id, renamed, revert }: Pick<AnyRun, "id" | "renamed" | "revert">): string {
  return `${renamed?.stoppedAs ?? id} ${revert === undefined ? "abort" : "revert"}`;
}

function stopsVersion(run: AnyRun): boolean {
  return isAboutRecords(run) ? run.revert?.covers === "rollout" : isStopped(run);
}

/** Returns the stops of this version that reach one of these rollouts, even if they were lifted. */
export function stopsReaching({ stops }: History, version: string, ...rollouts: string[]): readonly Stop[] {
  return (
    stops.get(version)?.filter((stop) => !stop.isLocal || stop.rollouts.some((name) => rollouts.includes(name))) ?? []
  );
}

/**
 * Returns the stops that keep this version from the sites of a rollout. For a candidate,
 * `preceding` names the rollouts in its `after`.
 */
export function stopsOf(history: History, version: string, rollout: string, ...preceding: string[]): readonly Stop[] {
  return stopsReaching(history, version, rollout, ...preceding).filter(({ liftedIn }) => !liftedIn.has(rollout));
}

/** Returns each time that this version passed all waves of a rollout that has not stopped it. */
export function completionsOf(history: History, target: { digest: string; values: string }): readonly Completion[] {
  const version = versionKey(target);
  return (history.completions.get(target.digest) ?? []).filter((each) => each.version === version);
}

/**
 * Returns when a rollout first completed with this content and any values, or undefined if it never
 * did.
 */
export function completedAt(history: History, rollout: string, { digest }: { digest: string }): number | undefined {
  return history.completions.get(digest)?.find((each) => each.rollout === rollout)?.at;
}
