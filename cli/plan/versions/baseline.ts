/** This file says with which versions the checks compare a version. No message counts here. */

import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { Baseline, OtherVersion } from "../../checks/version-to-check.ts";
import type { BundleVersion } from "../../inspect/diff-bundles.ts";
import { contentOf, type FleetState, findContent, historyOf, rolloutAtHub } from "../fleet-state.ts";
import { findPublished, returnableVersions, revertedInGit, type TrackedRollout, wentBack } from "./tracked-rollout.ts";

export interface Stop {
  version: string;
  /** This version came before it. If it is left out, only the whole content of the stop counts. */
  good?: string | undefined;
}

/** Lists the versions that people have stopped in this rollout, at the hub or in Git. */
export function stopsOf(state: FleetState, rollout: TrackedRollout): Stop[] {
  const { name, present, earlier } = rollout;
  const seen = rolloutAtHub(state, name);
  const stable = seen?.stable?.version ?? earlier[0]?.version;
  // If the file names the stable version, only a change of values was stopped.
  const isStopped = seen?.isStopped === true && seen.version !== null && seen.version !== stable;
  const stops: Stop[] = [
    ...(seen?.course?.stops ?? []),
    ...(isStopped ? [{ version: seen.version ?? "", good: stable }] : []),
    // The hub may not have read this revert yet.
    ...revertedInGit(rollout).map((each) => ({
      version: each.version,
      good: wentBack(rollout) && each === earlier[0] ? present.version : undefined,
    })),
  ];
  return stops.filter((stop, index) => stops.findIndex(({ version }) => version === stop.version) === index);
}

/** Returns the version that has completed last and was not stopped, if the hub has named one. */
export function stableOf(state: FleetState, rollout: TrackedRollout): string | undefined {
  const stopped = new Set(stopsOf(state, rollout).map(({ version }) => version));
  return rolloutAtHub(state, rollout.name)?.course?.completed.findLast((version) => !stopped.has(version));
}

/** Lists the earlier versions of the rollout that nobody has stopped. */
export function goodVersions(state: FleetState, rollout: TrackedRollout): string[] {
  const stopped = new Set(stopsOf(state, rollout).map(({ version }) => version));
  const completed = rolloutAtHub(state, rollout.name)?.course?.completed ?? [];
  const named = returnableVersions(rollout).map(({ version }) => version);
  return [...completed, ...named].filter((version) => !stopped.has(version));
}

/** Maps each version that the sites of these rollouts run to those sites. */
export function runningVersions(
  state: FleetState,
  bundle: string,
  rollouts: readonly Pick<TrackedRollout, "spec">[],
): Map<string, string[]> {
  const { versions } = historyOf(state, bundle);
  const names = new Map(versions.map(({ digest, manifest }) => [shortenDigest(digest), manifest.version]));
  const running = new Map<string, string[]>();
  for (const { id, labels, runs } of state.hub?.fleet?.sites ?? []) {
    const record = state.records.get(id)?.record;
    const version = names.get(runs.find((each) => each.bundle === bundle)?.digest ?? "");
    if (version === undefined || record?.retired === true) continue;
    if (rollouts.some(({ spec }) => matchesLabels(spec.sites, record?.labels ?? labels)))
      running.getOrInsert(version, []).push(id);
  }
  return running;
}

interface Subject {
  after: BundleVersion;
  /** These rollouts get the version. The last one is usually production. */
  rollouts: readonly TrackedRollout[];
  /** These are the bundle's other rollouts, whose stops count too. */
  neighbours: readonly TrackedRollout[];
  named: BundleVersion | null;
  /** A person has asked for this version by its name, and so wants it even if it was stopped. */
  askedFor?: string | undefined;
  isKnownGood: boolean;
  /** The sites with these versions do not get `after`. */
  kept: readonly string[];
}

export function baselineOf(state: FleetState, subject: Subject): Baseline {
  const { after, rollouts, neighbours, named, askedFor, isKnownGood } = subject;
  const { name: bundle, seq } = after.manifest;
  const history = historyOf(state, bundle);
  const isKnown = (version: string | undefined): version is string => findPublished(history, version) !== undefined;
  const running = runningVersions(state, bundle, rollouts);
  for (const version of subject.kept) running.delete(version);
  const stables = rollouts.map((rollout) => stableOf(state, rollout)).filter(isKnown);
  const [mostRun] = [...running].toSorted(([, a], [, b]) => b.length - a.length).map(([version]) => version);
  const stops = Map.groupBy(
    [...rollouts, ...neighbours].flatMap((rollout) => stopsOf(state, rollout)),
    ({ version }) => version,
  );
  const counted = [...stops].filter(([version]) => version !== askedFor && isKnown(version));
  const goodOf = (same: readonly Stop[]): string | undefined => same.map(({ good }) => good).find(isKnown);
  // Without a stable version, the file's version stands for it, unless that was stopped.
  const stopsOfNamed = stops.get(named?.manifest.version ?? "");
  const isNew = rollouts.every(({ atBase }) => atBase === null);
  const likely = isNew || stopsOfNamed !== undefined ? (mostRun ?? goodOf(stopsOfNamed ?? [])) : undefined;
  const completed = findContent(state, bundle, stables.at(-1) ?? likely);
  const stable = completed ?? named;
  const isUnfinished = completed === null && state.hub !== null;
  const listed = rollouts.flatMap((rollout) => rollout.waiting.map(({ manifest }) => manifest));
  const waiting = listed.filter((manifest) => manifest.seq < seq).map(({ version }) => version);
  const coming = rollouts.flatMap(({ atBase }) => atBase?.version ?? []).filter((version) => !stops.has(version));
  const standingOf = (version: string): OtherVersion["standing"] => {
    if (stops.has(version)) return "stopped";
    const isCompleted = rollouts.some(({ name }) => rolloutAtHub(state, name)?.course?.completed.includes(version));
    const isNewer = (findPublished(history, version)?.manifest.seq ?? 0) > (stable?.manifest.seq ?? 0);
    if (isNewer && !isCompleted) return "unfinished";
    return waiting.includes(version) ? "waiting" : "older";
  };
  const others = [...new Set([...running.keys(), ...stables, ...coming, ...waiting])]
    .filter((version) => isKnown(version) && version !== stable?.manifest.version)
    .map((version) => ({
      content: contentOf(state, bundle, version),
      standing: standingOf(version),
      sites: running.get(version) ?? [],
    }));
  return {
    named,
    stable,
    isStableProven: !isUnfinished && !stops.has(stable?.manifest.version ?? ""),
    others,
    stops: counted.flatMap(([version, same]) => {
      const good = findContent(state, bundle, goodOf(same));
      return good === null ? [] : { stopped: contentOf(state, bundle, version), good };
    }),
    earlierStops: counted.flatMap(([version, same]) =>
      goodOf(same) === undefined ? (findPublished(history, version)?.manifest ?? []) : [],
    ),
    isKnownGood,
  };
}
