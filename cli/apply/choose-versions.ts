/** This file decides which version each rollout file of a folder gets for the folder's content. */

import { equalJson } from "../../shared/documents/canonical-json.ts";
import { compareVersionOrder } from "../../shared/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import { type BundleSource } from "../build/bundle-source.ts";
import { type NamedVersion, namedVersions } from "../checkout/rollout-files.ts";
import { type PublishedVersion, readSignedManifest, versionOrder } from "../git/bundle-history.ts";
import { type BuiltRelease, isStillSigned, lastVersionOf } from "../release/plan-release.ts";
import { hasSameContent, nextVersion } from "../release/versions/choose-version.ts";
import { type Comparison } from "./comparison.ts";
import { type OpenRollout } from "./fleet-files.ts";
import { changeSince, siteWithOtherValues } from "./folder-history.ts";
import { RunPreview } from "./run-preview.ts";

/** Describes a rollout file with its past. */
export interface TrackedRollout extends OpenRollout {
  present: NamedVersion;
  /** Lists the versions that the file has named before, newest first. */
  earlier: NamedVersion[];
  /** Says how the folder has changed since the file got its present version. */
  change: Awaited<ReturnType<typeof changeSince>>;
}

export interface VersionMove {
  version: string;
  rollouts: TrackedRollout[];
  isRollback: boolean;
}

export async function trackRollouts(
  folder: string,
  path: string,
  rollouts: readonly OpenRollout[],
): Promise<TrackedRollout[]> {
  const changes = new Map<string, TrackedRollout["change"]>();
  const tracked: TrackedRollout[] = [];
  for (const rollout of rollouts) {
    const { version, values } = rollout.spec;
    const earlier = await namedVersions(folder, rollout.file);
    const present = (earlier[0]?.version === version && earlier.shift()) || { version, values, commit: "HEAD" };
    const change = changes.get(present.commit) ?? (await changeSince({ folder, path, treeish: present.commit }));
    changes.set(present.commit, change);
    tracked.push({ ...rollout, present, earlier, change });
  }
  return tracked;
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
  for (const rollout of behind) {
    const version = await rollbackVersion(comparison, release, rollout, equal, runs);
    if (version !== null) back.set(rollout, version);
  }
  const forward = withAwaited(
    behind.filter((rollout) => !back.has(rollout)),
    rollouts,
  );
  const groups = Map.groupBy(
    [...back.keys()].filter((each) => !forward.includes(each)),
    (each) => back.get(each) ?? "",
  );
  const moves = [...groups].map(([version, same]) => ({ version, rollouts: same, isRollback: true }));
  if (forward.length === 0) return moves;
  const version = await forwardVersion(release, forward, equal, runs);
  return [
    ...moves,
    { version, rollouts: forward.filter(({ present }) => present.version !== version), isRollback: false },
  ];
}

/** A person has written a new version into bundle.yaml. */
function namedMove({ version, where }: BundleSource, rollouts: readonly TrackedRollout[]): VersionMove {
  const ahead = rollouts.find(({ present }) => isHigherVersion(present.version, version));
  if (ahead === undefined) return { version, rollouts: [...rollouts], isRollback: false };
  throw new AppError("rollback", `${version} is lower than ${ahead.present.version} in ${ahead.file}`, {
    where: where("/version"),
    fix: "write a higher version, or leave that file out of `rollouts`",
  });
}

/** Returns the published versions that have the folder's content and are valid, newest first. */
async function equalVersions(
  { roots }: Comparison,
  { history, built, draft }: BuiltRelease,
): Promise<Map<string, PublishedVersion>> {
  const equal = new Map<string, PublishedVersion>();
  for (const published of history.versions.filter(({ manifest }) => hasSameContent(built.manifest, manifest))) {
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
    return manifest !== undefined && hasSameContent(built.manifest, { ...manifest, epoch: built.manifest.epoch });
  };
  if (hasContent(present)) return hub?.rollouts.some((each) => each.name === name && each.isStopped) === true;
  const left = earlier.find(hasContent);
  if (left === undefined || rollout.change !== "none") return false;
  const wentBack = isHigherVersion(left.version, present.version);
  if (wentBack && (await changeSince({ ...draft, treeish: left.commit })) !== "none") return false;
  const what = wentBack
    ? `which was taken back. Revert or correct that change in the folder`
    : "but the sites do not. Change the folder";
  if (publishedVersion(release, present.version) !== undefined)
    notice(
      "waiting",
      [draft.path, file],
      `${file} stays at ${present.version}. ${draft.path} has the content of ${left.version}, ${what}, or write \`version: ${left.version}\` into the file to roll it out again`,
    );
  return true;
}

/** Returns null if the file must go forward, and says why if a person may expect a rollback. */
async function rollbackVersion(
  comparison: Comparison,
  release: BuiltRelease,
  rollout: TrackedRollout,
  equal: ReadonlyMap<string, PublishedVersion>,
  runs: RunPreview,
): Promise<string | null> {
  const { name, file, present, earlier, change, spec } = rollout;
  const goForward = (why: string, way: string): null => {
    const text = `${name} gets a new version, which waits for waves, windows and freezes, because ${why}. ${way}`;
    comparison.notice("warning", [release.draft.path], text);
    return null;
  };
  const target = earlier.find(({ version }) => equal.has(version) && isHigherVersion(present.version, version));
  const published = equal.get(target?.version ?? "");
  const atOnce = `To go back at once, write \`version: ${(target ?? earlier[0])?.version}\` into ${file} in a pull request`;
  if (target === undefined || published === undefined)
    return change === "reverted" && earlier.length > 0
      ? goForward("it has had no lower version with this content", atOnce)
      : null;
  const isTooOld =
    comparison.hub === null
      ? isBelowOwnFloor(release, rollout, published)
      : await runs.isBelowFloor(rollout, published);
  if (isTooOld)
    return goForward(
      `${target.version} is below the floor of its sites`,
      "`lane: emergency` in the rollout file shortens the wait",
    );
  if (change !== "reverted")
    return goForward(`the change back to the content of ${target.version} is not marked as a revert`, atOnce);
  const where = equalJson(target.values, present.values)
    ? await siteWithOtherValues(release.draft.folder, target.commit, spec)
    : file;
  if (where === null) return target.version;
  return goForward(
    `values or secrets of ${where} have changed since ${target.version}, and a rollback would take them back`,
    atOnce,
  );
}

/** Without a hub, the sites are taken to run the version in the file. */
function isBelowOwnFloor(
  release: BuiltRelease,
  { present, earlier }: TrackedRollout,
  { manifest }: PublishedVersion,
): boolean {
  const running = publishedVersion(release, present.version)?.manifest;
  if (running === undefined || compareVersionOrder(versionOrder(manifest), running.floor) >= 0) return false;
  // A site may return to its previous version, unless the running version is its own floor.
  return earlier[0]?.version !== manifest.version || equalJson(running.floor, versionOrder(running));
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
  { history, draft, taken, source }: BuiltRelease,
  rollouts: readonly TrackedRollout[],
  equal: ReadonlyMap<string, PublishedVersion>,
  runs: RunPreview,
): Promise<string> {
  const last = lastVersionOf(history, draft.path) ?? source.version;
  const published = equal.get(last);
  let isReusable = published !== undefined;
  for (const rollout of rollouts.filter(({ present }) => present.version !== last)) {
    const isPast =
      isHigherVersion(rollout.present.version, last) || rollout.earlier.some(({ version }) => version === last);
    if (isPast || (published && (await runs.isBelowFloor(rollout, published)))) isReusable = false;
  }
  // Each folder counts on from its own last version, so that a hotfix stays below the next release.
  return isReusable
    ? last
    : nextVersion(
        [last, ...taken],
        rollouts.map(({ present }) => present.version),
      );
}
