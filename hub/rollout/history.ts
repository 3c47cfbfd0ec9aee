import { compareVersionOrder, type LabelSelector, type VersionOrder } from "../../shared/documents/schema-types.ts";
import { versionKey } from "../fleet/commits.ts";
import type { AnyRun } from "./archived-run.ts";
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
}

/**
 * Records that a run was reverted or aborted, so that no rollout gives its version to further
 * sites.
 */
export interface Stop {
  id: string;
  run: AnyRun;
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
  highest: VersionOrder;
  /** Says when a run of the rollout last began, or is 0 if none has begun. */
  begunAt: number;
  /** The file has named the same version since the run with this number. */
  sameVersionSince: number;
  /**
   * Maps each version to the id of its last run, in the order in which the file first named the
   * versions.
   */
  versions: ReadonlyMap<string, string>;
}

export function historyOf(runsOfBundle: Iterable<AnyRun>): History {
  const runs = [...runsOfBundle].toSorted((a, b) => runNumber(a.id) - runNumber(b.id));
  const lifting = Map.groupBy(
    runs.flatMap((run) => (run.lifts ?? []).map((id) => ({ id, run }))),
    ({ id }) => id,
  );
  const stops = new Map<string, Stop[]>();
  const completions = new Map<string, Completion[]>();
  const lastRuns = new Map<string, AnyRun>();
  const rollouts = new Map<string, RolloutHistory & { last: string; versions: Map<string, string> }>();
  for (const run of runs) {
    const { rollout, target, stage, begunAt } = run;
    const version = versionKey(target);
    let completed = completions.get(target.digest) ?? [];
    if (stopsVersion(run)) {
      const id = stopId(run);
      const lifters = (lifting.get(id) ?? []).map((each) => each.run);
      const stop = { id, run, liftedIn: new Set(lifters.map((each) => each.rollout)) };
      if (!lifters.some((each) => each.stage.kind === "completed"))
        stops.set(version, [...(stops.get(version) ?? []), stop]);
      completed = completed.filter((each) => each.rollout !== rollout || each.version !== version);
    } else if (stage.kind === "completed") {
      completed.push({ rollout, version, at: stage.at, selector: "spec" in run ? run.spec.sites : run.selector });
    }
    completions.set(target.digest, completed);
    if (run.startedAt >= (lastRuns.get(version)?.startedAt ?? 0)) lastRuns.set(version, run);
    const before = rollouts.get(rollout);
    rollouts.set(rollout, {
      highest: before && compareVersionOrder(before.highest, target.pair) > 0 ? before.highest : target.pair,
      begunAt: begunAt ?? before?.begunAt ?? 0,
      sameVersionSince: before?.last === version ? before.sameVersionSince : runNumber(run.id),
      versions: (before?.versions ?? new Map<string, string>()).set(version, run.id),
      last: version,
    });
  }
  return { stops, completions, lastRuns, rollouts };
}

/** A revert after an abort is a new stop. */
export function stopId({ id, revert }: Pick<AnyRun, "id" | "revert">): string {
  return `${id} ${revert === undefined ? "abort" : "revert"}`;
}

/** Ending a run that only brought newer site records says nothing against the run's version. */
function stopsVersion({ revert, abort, repeats }: AnyRun): boolean {
  return repeats === "records" ? revert?.covers === "rollout" : revert !== undefined || abort !== undefined;
}

/** Returns the stops that keep this version from the sites of a rollout. */
export function stopsOf({ stops }: History, version: string, rollout: string): readonly Stop[] {
  return stops.get(version)?.filter(({ liftedIn }) => !liftedIn.has(rollout)) ?? [];
}

/**
 * Returns each time that this version passed all waves, or nothing while it is stopped anywhere.
 */
export function completionsOf(history: History, target: { digest: string; values: string }): readonly Completion[] {
  const version = versionKey(target);
  if (history.stops.has(version)) return [];
  return (history.completions.get(target.digest) ?? []).filter((each) => each.version === version);
}

/**
 * Returns when a rollout first completed with this content and any values, or undefined if it never
 * did.
 */
export function completedAt(history: History, rollout: string, { digest }: { digest: string }): number | undefined {
  return history.completions.get(digest)?.find((each) => each.rollout === rollout)?.at;
}
