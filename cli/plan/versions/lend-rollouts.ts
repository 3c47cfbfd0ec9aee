/**
 * A rollout file belongs to the bundle's own folder. A hotfix borrows it for the one plan in which
 * it gets a version, and so does the revert of a hotfix.
 */

import { keptVersions } from "../../../shared/contract/documents/rollout.ts";
import { isHigherVersion } from "../../../shared/semver.ts";
import { baseOf } from "../../build/content/hotfix-base.ts";
import { type FleetState, type FolderState, historyOf, type PlanRequest, type RolloutState } from "../fleet-state.ts";
import { stopsOf } from "./baseline.ts";
import { equalVersions } from "./choose-versions.ts";
import { findPublished, NO_PAST, trackRollout } from "./tracked-rollout.ts";

/** Returns a state in which each rollout has at most one folder. It needs no content. */
export function lendRollouts(state: FleetState, request: PlanRequest): FleetState {
  const borrowers = new Map<string, FolderState | "revert">();
  const rollouts = state.rollouts.map((rollout): RolloutState => {
    const { name, spec, past } = rollout;
    const folder = state.folders.find(({ hotfix, build }) => build !== undefined && hotfix?.rollouts.includes(name));
    const seen = { ...rollout, past: folder?.hotfix?.pasts.get(name) };
    const isRelease = request.command === "release";
    // A rollback of the bundle's own folder must not wait for a hotfix that may be refused.
    if (folder !== undefined && (isRelease || past?.reverts !== "all") && isDue(state, folder, seen)) {
      borrowers.set(name, folder);
      return beforeNewerVersions(state, folder, seen);
    }
    if (folder !== undefined && isRelease) borrowers.set(name, folder);
    const base = baseOf(findPublished(historyOf(state, spec.bundle), spec.version)?.manifest);
    if (base === undefined) return rollout;
    if (!isRelease && past?.lostFolder?.isReverted === true) borrowers.set(name, "revert");
    // `skerry release --branch` has written the hotfix into the file, which is no rollback.
    const { atBase } = rollout;
    const times = past?.named.filter(({ version }) => version === spec.version).length ?? 1;
    const isNew = atBase !== null && keptVersions(spec).includes(atBase.version) && times === 1;
    return isNew ? { ...rollout, atBase: { ...atBase, version: base } } : rollout;
  });
  const folders = state.folders.map((folder) => {
    const isLent = (name: string): boolean => (borrowers.get(name) ?? (folder.hotfix ? null : folder)) !== folder;
    return withoutRollouts(folder, folder.rollouts?.filter(isLent) ?? []);
  });
  return { ...state, rollouts, folders };
}

export function withoutRollouts(folder: FolderState, names: readonly string[]): FolderState {
  const { rollouts, lent = [] } = folder;
  const lost = rollouts?.filter((name) => names.includes(name)) ?? [];
  if (rollouts === null || lost.length === 0) return folder;
  return { ...folder, rollouts: rollouts.filter((name) => !lost.includes(name)), lent: [...lent, ...lost] };
}

/** Returns false if the rollout has the hotfix, or has gone on from it to a later version. */
function isDue(state: FleetState, { path, build }: FolderState, rollout: RolloutState): boolean {
  const history = historyOf(state, rollout.spec.bundle);
  const tracked = trackRollout(rollout, history, path);
  const { present, earlier } = tracked;
  const equal = build === undefined ? [] : equalVersions(build);
  const own = new Set(equal.filter((version) => findPublished(history, version)?.manifest.source.path === path));
  if (present.published?.manifest.source.path === path) return !own.has(present.version);
  const stopped = new Set(stopsOf(state, tracked).map(({ version }) => version));
  return !earlier.some(({ version }) => own.has(version) && !stopped.has(version));
}

/** For the hotfix, the rollout is at its base. The version in the file joins those that wait. */
function beforeNewerVersions(state: FleetState, folder: FolderState, rollout: RolloutState): RolloutState {
  const { name, spec, atBase, list, past = NO_PAST } = rollout;
  const history = historyOf(state, spec.bundle);
  const base = folder.source.base ?? "";
  const isNewer = (version: string): boolean =>
    isHigherVersion(version, base) && baseOf(findPublished(history, version)?.manifest) !== base;
  const named = past.named.filter(({ version }) => findPublished(history, version) !== undefined);
  const index = named.findIndex(({ version }) => !isNewer(version));
  const from = named[index];
  if (from === undefined || atBase === null) return { ...rollout, keeps: [] };
  const newer = named.slice(0, index).map(({ version }) => version);
  // The hub lets the hotfix pass `after` only if the file keeps a version.
  const awaited = state.rollouts.filter((other) => spec.after?.some((each) => each.rollout === other.name));
  const ofAwaited = awaited.flatMap((other) => (folder.rollouts?.includes(other.name) ? [] : other.spec.version));
  const keeps = [...new Set([...keptVersions(spec), ...newer.toReversed(), ...ofAwaited.filter(isNewer)])];
  const stopped = new Set(stopsOf(state, trackRollout(rollout, history)).map(({ version }) => version));
  const hasFolder = state.folders.some(
    ({ hotfix, rollouts, lent }) => hotfix === undefined && (rollouts?.includes(name) || lent?.includes(name)),
  );
  const waits = newer.slice(0, hasFolder ? 1 : 0).filter((version) => !stopped.has(version));
  return {
    ...rollout,
    keeps,
    present: from.version,
    atBase: { ...atBase, version: from.version },
    past: { ...past, named: named.slice(index) },
    list: {
      waiting: [
        ...waits.map((version) => ({ version, merges: [] })),
        ...list.waiting.filter(({ version }) => isHigherVersion(version, newer[0] ?? from.version)),
      ],
      waited: list.waited.filter((version) => !waits.includes(version)),
    },
  };
}
