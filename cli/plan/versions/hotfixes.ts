/** This file decides what a hotfix means for the bundle's own folder, and when its folder goes. */

import { keptVersions } from "../../../shared/contract/documents/rollout.ts";
import { AppError } from "../../../shared/errors.ts";
import { NOTHING_WAITS } from "../../../shared/promotion/waiting-file.ts";
import { fixAdvice } from "../../../shared/promotion/waiting-text.ts";
import { isHigherVersion } from "../../../shared/semver.ts";
import { baseOf } from "../../build/content/hotfix-base.ts";
import { nameOfHarm } from "../../build/harms.ts";
import { lostParts } from "../../checks/lost-fix.ts";
import type { RunningFix } from "../../checks/version-to-check.ts";
import {
  contentOf,
  type FleetState,
  type FolderBuild,
  type FolderState,
  findContent,
  folderOf,
  historyOf,
  type OpenRollout,
} from "../fleet-state.ts";
import { keyForBundle } from "../needed-keys.ts";
import type { Step } from "../plan.ts";
import { stableOf, stopsOf } from "./baseline.ts";
import { type Choosing, equalVersions } from "./choose-versions.ts";
import { findPublished, type TrackedRollout } from "./tracked-rollout.ts";

/** Returns undefined unless the rollout file names a hotfix that nobody has stopped. */
export function runningFix(state: FleetState, rollout: TrackedRollout): RunningFix | undefined {
  const { spec, present, past } = rollout;
  const manifest = present.published?.manifest;
  const base = findContent(state, spec.bundle, baseOf(manifest));
  if (manifest === undefined || base === null || past.lostFolder?.isReverted === true) return undefined;
  if (stopsOf(state, rollout).some(({ version }) => version === manifest.version)) return undefined;
  const { path } = manifest.source;
  const isWanted = state.folders.some((folder) => folder.path === path && folder.source.base === base.manifest.version);
  return { hotfix: contentOf(state, spec.bundle, manifest.version), base, isWanted };
}

/** Returns true if the folder's content would be refused, because it takes the fix away. */
export function lacksFix(state: FleetState, { built, source }: FolderBuild, rollout: TrackedRollout): boolean {
  const fix = runningFix(state, rollout);
  if (fix?.isWanted !== true || source.base !== undefined) return false;
  const name = nameOfHarm({ kind: "lost-fix", subject: fix.hotfix.manifest.version });
  return !built.acceptance.names.includes(name) && lostParts(built, fix).length > 0;
}

/**
 * Returns true, and says so, if the folder has no fix and nothing new either. That is how a hotfix
 * leaves it, so no job may fail for it. A version that waits has a notice of its own.
 */
export function waitsForFix({ state, request, plan }: Choosing, build: FolderBuild, rollout: TrackedRollout): boolean {
  const { file, spec, present, waiting } = rollout;
  const equal = equalVersions(build);
  const isOld = [baseOf(present.published?.manifest) ?? "", ...keptVersions(spec)].some((each) => equal.includes(each));
  const isListed = request.command === "apply" && waiting.some(({ manifest }) => equal.includes(manifest.version));
  if (!isOld || isListed || !lacksFix(state, build, rollout)) return false;
  const text = `${file} stays at the hotfix ${present.version}, because ${build.draft.path} lacks its fix. ${fixAdvice(present.version)}`;
  plan.notice(request.command === "release" ? "note" : "reminder", [...build.draft.paths, file], text);
  return true;
}

/**
 * If people have reverted the versions that sites keep, these sites get the hotfix too. Returns the
 * rollout as it is then, or null.
 */
export function withoutKeptVersions(build: FolderBuild, rollout: TrackedRollout): TrackedRollout | null {
  const { spec, present, past } = rollout;
  const base = baseOf(present.published?.manifest) ?? "";
  const isKeptHere = (version: string): boolean =>
    findPublished(build.history, version)?.manifest.source.path === build.draft.path;
  const isUndone = past.reverts === "all" && equalVersions(build).includes(base) && keptVersions(spec).some(isKeptHere);
  return isUndone ? { ...rollout, keeps: [], list: NOTHING_WAITS } : null;
}

/** Refuses a hotfix that no site would get, or that the kept versions would not be above. */
export function refuseMisplacedHotfix(
  state: FleetState,
  build: FolderBuild,
  rollout: TrackedRollout,
  version: string,
): void {
  const { base = "", where } = build.source;
  const { name, file, spec, present, keeps = [] } = rollout;
  const isNewer = (each: string | undefined): each is string =>
    isHigherVersion(each ?? "", base) && baseOf(findPublished(build.history, each)?.manifest) !== base;
  const running = [stableOf(state, rollout), present.published?.manifest.version].find(isNewer);
  if (running !== undefined) {
    throw new AppError("config", `the sites of ${file} run ${running}, so none of them would get a hotfix of ${base}`, {
      where: where("/base"),
      fix: `write \`base: ${running}\``,
    });
  }
  const lower = keeps.find((each) => !isHigherVersion(each, version));
  if (lower !== undefined) {
    throw new AppError("config", `the hotfix ${version} is not lower than ${lower}, which sites of ${file} may run`, {
      where: where("/version"),
      fix: "leave the number to Skerry",
    });
  }
  const awaited = state.rollouts.filter((other) => spec.after?.some((each) => each.rollout === other.name));
  const behind = awaited.find(
    (other) => !keeps.includes(other.spec.version) && folderOf(state, other.name) !== folderOf(state, name),
  );
  if (behind === undefined) return;
  throw new AppError(
    "config",
    `${file} would wait for ever for the rollout ${behind.name}, which does not get the hotfix`,
    {
      where: where("/rollouts"),
      fix: `list ${behind.name} too`,
    },
  );
}

/** Lists the hotfixes that no rollout needs, once the `moved` files are written. */
function spentHotfixes(state: FleetState, moved: readonly OpenRollout[]): FolderState[] {
  return state.folders.filter(({ path, source, hotfix, rollouts, build }) => {
    const history = historyOf(state, source.name);
    const last = history.versions.find(({ manifest }) => manifest.source.path === path)?.manifest;
    // A folder that has borrowed a rollout is about to get a version.
    if (hotfix === undefined || last === undefined || baseOf(last) !== source.base || rollouts?.length !== 0)
      return false;
    if (build !== undefined && equalVersions(build).length === 0) return false;
    const isPast = (name: string): boolean => {
      const { version = "" } = [...moved, ...state.rollouts].find((each) => each.name === name)?.spec ?? {};
      const own = folderOf(state, name)?.build;
      if (version === last.version) return own !== undefined && equalVersions(own).includes(version);
      return isHigherVersion(version, last.version);
    };
    return hotfix.rollouts.length > 0 && hotfix.rollouts.every(isPast);
  });
}

/** Lists the hotfixes whose last rollout goes on to a later version with these files. */
export function hotfixesEndedBy(state: FleetState, moved: readonly OpenRollout[]): FolderState[] {
  const spent = spentHotfixes(state, []);
  return spentHotfixes(state, moved).filter((folder) => !spent.includes(folder));
}

export function deletionOf(folders: readonly FolderState[]): [file: string, text: null][] {
  return folders.flatMap(({ hotfix }) => hotfix?.files ?? []).map((file) => [file, null]);
}

/** A person has promoted a later version, or the bundle's own folder has the hotfix's content. */
export function deletionSteps(state: FleetState): Step[] {
  return spentHotfixes(state, []).map((folder) => ({
    title: `delete ${folder.path}, because no rollout needs that hotfix any more`,
    effects: [],
    paths: [
      folder.path,
      ...(folder.hotfix?.rollouts ?? []).flatMap((name) => [
        `rollouts/${name}.yaml`,
        ...(folderOf(state, name)?.sources ?? []),
      ]),
    ],
    keys: [keyForBundle(state.root, folder.source.name, { isPublished: true })],
    action: {
      kind: "commit",
      subject: `Delete ${folder.path}`,
      edits: new Map(deletionOf([folder])),
      rollouts: [],
      trailers: [],
    },
  }));
}
