/** This file decides which version each rollout file of a folder gets for the folder's content. */

import { AppError } from "../../shared/errors.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import type { BundleSource } from "../build/bundle-source.ts";
import type { NamedVersion } from "../checkout/rollout-files.ts";
import { type PublishedVersion, readSignedManifest } from "../git/bundle-history.ts";
import { type BuiltRelease, isStillSigned } from "../release/plan-release.ts";
import { chooseVersion, hasContentOf } from "../release/versions/choose-version.ts";
import type { Comparison } from "./comparison.ts";
import { changeSince } from "./folder-history.ts";
import { type NoRollback, obstacleTo, returnableVersions, rollbackBefore, type TrackedRollout } from "./rollbacks.ts";
import { RunPreview } from "./run-preview.ts";

export interface VersionMove {
  version: string;
  rollouts: TrackedRollout[];
  isRollback: boolean;
  /** A person may expect a rollback of these files, but they go forward. */
  obstacles?: ReadonlyMap<TrackedRollout, NoRollback>;
}

export function publishedVersion({ history }: BuiltRelease, version: string): PublishedVersion | undefined {
  return history.versions.find(({ manifest }) => manifest.version === version);
}

/** Returns no move if the files have the content, or if people have taken that content back. */
export async function chooseVersions(
  comparison: Comparison,
  release: BuiltRelease,
  rollouts: readonly TrackedRollout[],
  runs: RunPreview,
): Promise<VersionMove[]> {
  const { source, taken } = release;
  if (!taken.includes(source.version)) return [namedMove(source, rollouts)];
  const equal = await equalVersions(comparison, release);
  const behind = rollouts.filter(({ present }) => !equal.has(present.version));
  for (const rollout of behind) if (await isHeldBack(comparison, release, rollout)) return [];
  const back = new Map<TrackedRollout, string>();
  const obstacles = new Map<TrackedRollout, NoRollback>();
  for (const rollout of behind) {
    const target = returnableVersions(rollout).find(({ version }) => equal.has(version));
    if (target !== undefined) {
      const obstacle = await obstacleTo(comparison, rollout, target, runs);
      if (obstacle === null) back.set(rollout, target.version);
      obstacles.set(rollout, obstacle ?? { why: "another rollout waits for it by `after`, and needs a new version" });
    } else if (hasRevert(rollout)) {
      const rollback = await rollbackBefore(comparison, rollout, release.built, runs);
      obstacles.set(rollout, { why: "it has had no lower version with this content", rollback });
    }
  }
  const ahead = behind.filter((rollout) => !back.has(rollout));
  const waitingWith = ({ waiting }: TrackedRollout): string | undefined =>
    waiting.findLast(({ manifest }) => equal.has(manifest.version))?.manifest.version;
  // If one file needs a new version, all get it, because `after` compares versions.
  const forward = ahead.every(waitingWith) ? [] : withAwaited(ahead, rollouts);
  const groups = Map.groupBy(
    [...back.keys()].filter((each) => !forward.includes(each)),
    (each) => back.get(each) ?? "",
  );
  const moves = [...groups].map(([version, same]) => ({ version, rollouts: same, isRollback: true }));
  if (forward.length === 0) {
    const waiting = Map.groupBy(ahead, (each) => waitingWith(each) ?? "");
    return [...moves, ...[...waiting].map(([version, same]) => ({ version, rollouts: same, isRollback: false }))];
  }
  const version = await forwardVersion(release, forward, equal, runs);
  return [
    ...moves,
    { version, rollouts: forward.filter(({ present }) => present.version !== version), isRollback: false, obstacles },
  ];
}

function hasRevert({ change }: TrackedRollout): boolean {
  return change !== null;
}

/** A person has written a new version into bundle.yaml. */
function namedMove({ version, where }: BundleSource, rollouts: readonly TrackedRollout[]): VersionMove {
  const ahead = rollouts.find(({ present }) => isHigherVersion(present.version, version));
  const obstacles = new Map(
    rollouts.filter(hasRevert).map((each) => [each, { why: `bundle.yaml asks for ${version}` }]),
  );
  if (ahead === undefined) return { version, rollouts: [...rollouts], isRollback: false, obstacles };
  throw new AppError("rollback", `${version} is lower than ${ahead.present.version} in ${ahead.file}`, {
    where: where("/version"),
    fix: "write a higher version, or leave that file out of `rollouts`",
  });
}

/** Returns the published versions that have the folder's content and are valid, newest first. */
async function equalVersions({ roots }: Comparison, release: BuiltRelease): Promise<Map<string, PublishedVersion>> {
  const { history, draft } = release;
  const equal = new Map<string, PublishedVersion>();
  for (const published of history.versions.filter(({ manifest }) => hasContentOf(release, manifest))) {
    const { manifest, commit } = published;
    if (isStillSigned({ manifest, document: await readSignedManifest(draft.folder, commit) }, roots))
      equal.set(manifest.version, published);
  }
  return equal;
}

/**
 * Reports it if a person has moved the rollout away from this content, and no commit restored it.
 */
async function isHeldBack(
  { hub, notice }: Comparison,
  release: BuiltRelease,
  rollout: TrackedRollout,
): Promise<boolean> {
  const { built, draft } = release;
  const { name, file, present, earlier } = rollout;
  // A new epoch or signing key must not bring the content back either.
  const hasContent = ({ version }: NamedVersion): boolean => {
    const manifest = publishedVersion(release, version)?.manifest;
    return manifest !== undefined && hasContentOf(release, { ...manifest, epoch: built.manifest.epoch });
  };
  if (hasContent(present)) return hub?.rollouts.some((each) => each.name === name && each.isStopped) === true;
  const left = earlier.find(hasContent);
  const hasChanged = async ({ commit }: NamedVersion) => (await changeSince({ ...draft, treeish: commit })) !== "none";
  if (left === undefined || hasRevert(rollout) || (await hasChanged(present))) return false;
  const wasReverted = isHigherVersion(left.version, present.version);
  if (wasReverted && (await hasChanged(left))) return false;
  const what = wasReverted
    ? `which was reverted. Revert or correct that change in the folder`
    : "but the sites do not. Change the folder";
  if (publishedVersion(release, present.version) !== undefined)
    notice(
      "waiting",
      [...draft.paths, file],
      `${file} stays at ${present.version}. ${draft.path} has the content of ${left.version}, ${what}, or write \`version: ${left.version}\` into the file to roll it out again`,
    );
  return true;
}

/** A rollout with `after` would wait for ever for a version that the other rollout never gets. */
function withAwaited(forward: readonly TrackedRollout[], all: readonly TrackedRollout[]): TrackedRollout[] {
  const names = new Set(forward.map(({ name }) => name));
  for (const { name, spec } of all.toReversed())
    for (const { rollout } of (names.has(name) && spec.after) || []) names.add(rollout);
  return all.filter(({ name }) => names.has(name));
}

/**
 * A cancelled job, or one whose branch is not merged yet, may have published the version already.
 */
async function forwardVersion(
  release: BuiltRelease,
  rollouts: readonly TrackedRollout[],
  equal: ReadonlyMap<string, PublishedVersion>,
  runs: RunPreview,
): Promise<string> {
  const { built, taken } = release;
  const last = built.manifest.version;
  const published = equal.get(last);
  let reusable = published === undefined ? [] : [published.manifest];
  for (const rollout of rollouts.filter(({ present }) => present.version !== last)) {
    const isPast =
      isHigherVersion(rollout.present.version, last) || rollout.earlier.some(({ version }) => version === last);
    if (isPast || (published && (await runs.isBelowFloor(rollout, published)))) reusable = [];
  }
  return chooseVersion(release, { taken, reusable, deployed: rollouts.map(({ present }) => present.version) });
}
