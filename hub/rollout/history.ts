import { compareVersionOrder, type LabelSelector, type VersionOrder } from "../../shared/documents/schema-types.ts";
import type { Target } from "../common/waves/plan.ts";
import { compareVersions } from "../common/waves/version-order.ts";
import { isSameVersion, versionKey } from "../fleet/commits.ts";
import type { AnyRun } from "./archived-run.ts";
import { isWhollyReverted } from "./run.ts";
import { runNumber } from "./run-id.ts";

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

export interface RolloutHistory {
  /**
   * This is the rollout's highest version. The rollout may downgrade sites from versions up to it.
   */
  highest: Target;
  /** Among the rollout's versions, this one was published last. Sites check this order. */
  lastPublished: VersionOrder;
  /** This run has completed the newest version that the rollout has not reverted since. */
  stable: AnyRun | undefined;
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
  /** The file has named the same version since the run with this number. */
  sameVersionSince: number;
  /** Maps each version to its last run, in the order in which the file first named the versions. */
  versions: ReadonlyMap<string, AnyRun>;
}

export function historyOf(runsOfBundle: Iterable<AnyRun>): History {
  const all = [...runsOfBundle].toSorted((a, b) => runNumber(a.id) - runNumber(b.id));
  const runs = all.filter(({ keepsVersions }) => !keepsVersions);
  const lifting = Map.groupBy(
    runs.flatMap((run) => (run.lifts ?? []).map((id) => ({ id, run }))),
    ({ id }) => id,
  );
  const stops = new Map<string, Stop[]>();
  const completions = new Map<string, Completion[]>();
  const lastRuns = new Map<string, AnyRun>();
  for (const run of runs) {
    const { rollout, target, stage } = run;
    const version = versionKey(target);
    if (stage.kind === "completed") {
      const completion = { rollout, version, at: stage.at, selector: selectorOf(run) };
      completions.set(target.digest, [...(completions.get(target.digest) ?? []), completion]);
    }
    for (const stop of stopsBy(run)) {
      const [stopped, { digest }] = [versionKey(stop.target), stop.target];
      const lifters = (lifting.get(stop.id) ?? []).map((each) => each.run);
      const liftedIn = new Set(lifters.map((each) => each.rollout));
      if (!lifters.some((each) => each.stage.kind === "completed"))
        stops.set(stopped, [...(stops.get(stopped) ?? []), { ...stop, liftedIn }]);
      const others = completions.get(digest)?.filter((each) => each.rollout !== rollout || each.version !== stopped);
      completions.set(digest, others ?? []);
    }
    if (run.startedAt >= (lastRuns.get(version)?.startedAt ?? 0)) lastRuns.set(version, run);
  }
  const byRollout = [...Map.groupBy(all, ({ rollout }) => rollout)];
  const rollouts = new Map(byRollout.map(([rollout, own]) => [rollout, historyOfRollout(own)]));
  return { stops, completions, lastRuns, rollouts, hasReverts: all.some(({ revert }) => revert) };
}

/** `runs` are sorted oldest first, and the first of them has a version of the file. */
function historyOfRollout(runs: readonly AnyRun[]): RolloutHistory {
  const [versions, completed] = [new Map<string, AnyRun>(), new Set<string>()];
  const reverted = new Map<string, Pick<Stop, "run" | "target">>();
  let newest = runs[0] as AnyRun;
  let highest = newest.target;
  let lastPublished = newest.target.pair;
  let sameVersionSince = runNumber(newest.id);
  let begunAt = 0;
  let good: AnyRun[] = [];
  for (const run of runs) {
    const { target, stage, revert } = run;
    if (stage.kind === "completed" && revert === undefined) good.push(run);
    if (run.keepsVersions) continue;
    const version = versionKey(target);
    if (stage.kind === "completed") completed.add(version);
    if (compareVersions(target, highest) > 0) highest = target;
    if (compareVersionOrder(target.pair, lastPublished) > 0) lastPublished = target.pair;
    if (versionKey(newest.target) !== version) sameVersionSince = runNumber(run.id);
    [newest, begunAt] = [run, run.begunAt ?? begunAt];
    versions.set(version, run);
    reverted.delete(version);
    for (const { target: bad } of isWhollyReverted(run) ? stopsBy(run) : []) {
      reverted.set(versionKey(bad), { run, target: bad });
      good = good.filter((each) => each.keepsVersions || !isSameVersion(each.target, bad));
    }
  }
  const stage = good.at(-1)?.stage;
  return {
    highest,
    lastPublished,
    stable: good.findLast(({ keepsVersions }) => !keepsVersions),
    newest: newest.id,
    completedAt: stage?.kind === "completed" ? stage.at : 0,
    completed,
    reverted,
    begunAt,
    sameVersionSince,
    versions,
  };
}

/** Returns undefined for a run that a hub before 0.5.0 has archived. */
export function selectorOf(run: AnyRun): LabelSelector | undefined {
  return "spec" in run ? run.spec.sites : run.selector;
}

function stopsBy(run: AnyRun): Omit<Stop, "liftedIn">[] {
  if (!stopsVersion(run)) return [];
  const passed = (run.passed ?? []).map(({ target, isLocal = false }) => {
    return { id: `${stopId(run)} ${versionKey(target)}`, run, target, isLocal };
  });
  return [{ id: stopId(run), run, target: run.target, isLocal: run.revert?.isLocal === true }, ...passed];
}

/** A revert after an abort is a new stop. */
export function stopId({ id, revert }: Pick<AnyRun, "id" | "revert">): string {
  return `${id} ${revert === undefined ? "abort" : "revert"}`;
}

/** Ending a run that only brought newer site records says nothing against the run's version. */
function stopsVersion({ revert, abort, repeats }: AnyRun): boolean {
  return repeats === "records" ? revert?.covers === "rollout" : revert !== undefined || abort !== undefined;
}

/** Returns the stops of this version that reach one of these rollouts, even if they were lifted. */
export function stopsReaching({ stops }: History, version: string, ...rollouts: string[]): readonly Stop[] {
  return stops.get(version)?.filter(({ run, isLocal }) => !isLocal || rollouts.includes(run.rollout)) ?? [];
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
