/** This file says which runs and versions the hub still needs after the retention has ended. */

import {
  compareVersionOrder,
  shortenDigest,
  type VersionOrder,
} from "../../../shared/contract/documents/schema-types.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { versionKey } from "../../fleet/commits.ts";
import { stepsOfFleet } from "../desired/steps.ts";
import { precedingOf } from "../facts/blockers.ts";
import type { HubFacts } from "../facts/bundle-facts.ts";
import { historyOf } from "../facts/history.ts";
import { positionOf } from "../facts/lineage.ts";
import type { AnyRun } from "../model/archived-run.ts";
import { keepsVersions } from "../model/purpose.ts";
import { isStopped } from "../model/run.ts";

export interface SiteNeeds {
  /**
   * Holds the `versionKey` of each version that a site runs, is assigned, may roll back to, or
   * needs as a step.
   */
  versions: ReadonlySet<string>;
  /** Holds the ids of the runs that assignments, pins and steps name. */
  runs: ReadonlySet<string>;
}

type Runs = Pick<HubFacts, "runs" | "archive">;

/** A retired site needs nothing, because it gets no assignment and cannot read the mirror. */
export function needsOfSites(hub: HubFacts, now: number): SiteNeeds {
  const steps = [...stepsOfFleet(hub, now)];
  const versions = new Set(steps.map(({ target }) => versionKey(target)));
  const runs = new Set(steps.map(({ id }) => id));
  for (const { site, assigned, retired } of hub.members.values()) {
    if (retired === true) continue;
    for (const commits of Object.values(site.commits ?? {})) for (const each of commits) versions.add(versionKey(each));
    for (const item of site.report?.body.items ?? []) {
      const { previous, previousValues = "" } = item;
      versions.add(versionKey(item));
      if (previous !== undefined) versions.add(versionKey({ digest: previous, values: previousValues }));
    }
    const pins = Object.values(site.asked ?? {}).flatMap(({ pin }) => (pin ? { ...pin.target, run: pin.run } : []));
    for (const each of [...Object.values(assigned), ...pins]) {
      versions.add(versionKey(each));
      runs.add(each.run);
    }
  }
  return { versions, runs };
}

/** Returns the short digests of the versions that sites need, or that these runs have. */
export function digestsInUse({ versions }: SiteNeeds, runs: Iterable<AnyRun>): Set<string> {
  const ofSites = [...versions].map((key) => key.slice(0, key.indexOf(" ")));
  return new Set([...ofSites, ...[...runs].map(({ target }) => shortenDigest(target.digest))]);
}

export interface RunRetention {
  /** Runs that have ended before this time may be deleted. */
  before: number;
  /** Says whether a rollout file can still name this version. */
  isPublished(target: Target): boolean;
}

/** Returns the archived runs that are older than the retention, and that no decision depends on. */
export function expiredRuns(hub: Runs, needs: SiteNeeds, { before, isPublished }: RunRetention): AnyRun[] {
  const [live, archived] = [[...hub.runs.values()], [...hub.archive.values()]];
  const all = [...archived, ...live].toSorted((a, b) => positionOf(a) - positionOf(b));
  const awaited = new Set(live.flatMap(precedingOf));
  const liveVersions = new Set(live.map(({ target }) => versionKey(target)));
  const isInUse = ({ target }: AnyRun): boolean =>
    needs.versions.has(versionKey(target)) || liveVersions.has(versionKey(target));
  // A rollout with `after` may name a version long after the preceding rollout has completed it.
  const isAwaited = ({ rollout, target }: AnyRun): boolean => awaited.has(rollout) && isPublished(target);
  const kept = new Set<AnyRun>([
    ...live,
    ...archived.filter(({ id, phase, superseded }) => (superseded ?? phase).at >= before || needs.runs.has(id)),
    ...firstAndLast(all.filter(isInUse), versionKey),
    ...firstAndLast(all.filter(isAwaited), ({ digest }) => digest),
    ...[...Map.groupBy(all, ({ target }) => target.bundle).values()].flatMap(landmarks),
  ]);
  // Without its stop, a reverted version would count as good again.
  const digests = digestsInUse(needs, kept);
  const mayComeBack = ({ target }: Pick<AnyRun, "target">): boolean =>
    digests.has(shortenDigest(target.digest)) || isPublished(target);
  const decidesStop = (run: AnyRun): boolean =>
    (isStopped(run) || run.lifts.length > 0) && [run, ...run.alsoReverted].some(mayComeBack);
  // The oldest run comes first, so that a completion is deleted before the revert that undid it.
  return all.filter((run) => !kept.has(run) && !decidesStop(run));
}

/**
 * A rollout can repeat a version any number of times. Decisions ask only when the rollout first and
 * last had the version, and when it first and last completed with it.
 */
function firstAndLast(runs: readonly AnyRun[], keyOf: (target: Target) => string): AnyRun[] {
  const groups = Map.groupBy(runs, (run) =>
    [run.rollout, keyOf(run.target), keepsVersions(run), run.stage.kind].join(),
  );
  return [...groups.values()].flatMap((group) => [...group.slice(0, 1), ...group.slice(-1)]);
}

/** Returns the runs with each rollout's stable, highest and last published version. */
function landmarks(runsOfBundle: readonly AnyRun[]): AnyRun[] {
  return [...historyOf(runsOfBundle).rollouts.values()].flatMap(({ stables, highest, lastPublished, versions }) => {
    const withPair = (pair: VersionOrder): AnyRun | undefined =>
      [...versions.values()].findLast(({ target }) => compareVersionOrder(target.pair, pair) === 0);
    return [...stables, withPair(highest.pair), withPair(lastPublished)].filter((run) => run !== undefined);
  });
}
