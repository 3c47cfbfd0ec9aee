/** A bundle may have hundreds of versions. This file names the few whose content a plan needs. */

import { baseOf } from "../build/content/hotfix-base.ts";
import { filesAtBase } from "./describe/site-moves.ts";
import { type FleetState, folderOf, historyOf } from "./fleet-state.ts";
import { runningVersions, stableOf, stopsOf } from "./versions/baseline.ts";
import { equalVersions } from "./versions/choose-versions.ts";
import { versionBeforeHotfix } from "./versions/file-moves.ts";
import { asOnMain } from "./versions/make-move.ts";
import { nearTargets } from "./versions/rollbacks.ts";
import { findPublished, type TrackedRollout, trackRollout } from "./versions/tracked-rollout.ts";

/** It needs no content itself. */
export function versionsToRead(state: FleetState, bundle: string): string[] {
  const history = historyOf(state, bundle);
  const builds = state.folders.flatMap(({ build }) => (build?.name === bundle ? build : []));
  const rollouts = state.rollouts
    .filter(({ spec }) => spec.bundle === bundle)
    .map((rollout) => trackRollout(rollout, history, folderOf(state, rollout.name)?.path));
  const hasNewFile =
    rollouts.length === 0 || rollouts.some(({ atBase }) => findPublished(history, atBase?.version) === undefined);
  // The checks of an edited file start from the rollout as it was before the edit.
  const edited = rollouts.filter(({ atBase, spec }) => atBase !== null && atBase.version !== spec.version);
  const versions = [
    ...builds.flatMap((build) => [...equalVersions(build), build.replaces]),
    ...rollouts.flatMap((rollout) => versionsOf(state, rollout)),
    ...edited.flatMap((rollout) => versionsOf(state, asOnMain(state, rollout))),
    ...filesAtBase(state, bundle).map(({ version }) => version),
    ...runningVersions(state, bundle, rollouts).keys(),
    ...history.versions.slice(0, hasNewFile || builds.length > 0 ? 2 : 0).map(({ manifest }) => manifest.version),
  ];
  return [...new Set(versions)].flatMap((version) => findPublished(history, version)?.manifest.version ?? []);
}

function versionsOf(state: FleetState, rollout: TrackedRollout): (string | undefined)[] {
  const { spec, atBase, present, earlier, waiting } = rollout;
  const history = historyOf(state, spec.bundle);
  const stops = stopsOf(state, rollout).flatMap(({ version, good }) => (good === undefined ? [] : [version, good]));
  // The file's edit may be a revert, and then the version before it counts as a stop.
  const recent = earlier.filter(({ published }) => published !== undefined).slice(0, 2);
  return [
    spec.version,
    atBase?.version,
    present.version,
    ...[present.version, atBase?.version].map((version) => baseOf(findPublished(history, version)?.manifest)),
    stableOf(state, rollout),
    versionBeforeHotfix(state, rollout)?.version,
    ...stops,
    ...waiting.map(({ manifest }) => manifest.version),
    ...[...recent, ...nearTargets(state, rollout)].map(({ version }) => version),
  ];
}
