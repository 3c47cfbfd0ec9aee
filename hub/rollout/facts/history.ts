import { type LabelSelector, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { versionKey } from "../../fleet/commits.ts";
import type { AnyRun } from "../model/archived-run.ts";
import { keepsVersions } from "../model/purpose.ts";
import { comesAfter, inheritsFrom, lineagesOf, positionOf } from "./lineage.ts";
import { type RolloutRecord, rolloutRecord } from "./rollout-record.ts";
import { type Stop, stopsBy } from "./stops.ts";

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
  rollouts: ReadonlyMap<string, RolloutRecord>;
  /** Lists the runs in which a person has accepted the changes of stopped versions. */
  accepting: readonly AnyRun[];
  /** Holds the short digests of the versions that remove the bundle. */
  removals: ReadonlySet<string>;
  /** If this is false, no site has to be checked for a rollback. */
  hasReverts: boolean;
}

export interface Completion {
  rollout: string;
  version: string;
  at: number;
  /** This is undefined for runs that a hub before 0.5.0 has archived. */
  selector: LabelSelector | undefined;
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
      const isDeleted = deleted.has(rollout);
      const ofSuccessors = isDeleted ? runs.filter((run) => inheritsFrom(run, rollout)) : [];
      return [rollout, rolloutRecord({ name: rollout, isDeleted }, own, ofSuccessors)];
    }),
  );
  const removals = new Set(runs.flatMap(({ target }) => (target.removes ? shortenDigest(target.digest) : [])));
  const accepting = runs.filter(({ acceptedStops }) => acceptedStops !== undefined);
  return { stops, completions, lastRuns, rollouts, accepting, removals, hasReverts: all.some(({ revert }) => revert) };
}

/** Returns undefined for a run that a hub before 0.5.0 has archived. */
export function selectorOf(run: AnyRun): LabelSelector | undefined {
  return "spec" in run ? run.spec.sites : run.selector;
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
