/** This file decides which version each rollout file of a folder gets for the folder's content. */

import { AppError } from "../../../shared/errors.ts";
import { isHigherVersion } from "../../../shared/semver.ts";
import { baseOf } from "../../build/content/hotfix-base.ts";
import type { PublishedVersion } from "../../git/bundle-history.ts";
import type { RunPreview } from "../describe/run-preview.ts";
import { type FleetState, type FolderBuild, type PlanRequest, rolloutAtHub } from "../fleet-state.ts";
import type { PlanWriter } from "../plan.ts";
import { type NoRollback, obstacleTo, rollbackBefore, rollbackTargets } from "./rollbacks.ts";
import { findPublished, type PastVersion, type TrackedRollout } from "./tracked-rollout.ts";
import { chooseVersion, hasContentOf } from "./version-numbers.ts";

/** The functions that choose moves share these. */
export interface Choosing {
  state: FleetState;
  request: PlanRequest;
  runs: RunPreview;
  plan: PlanWriter;
}

export interface VersionChoice {
  version: string;
  rollouts: TrackedRollout[];
  /** A person may expect a rollback of these files, but they go forward. */
  obstacles?: ReadonlyMap<TrackedRollout, NoRollback>;
}

/** Lists the published versions that have the folder's content, newest first. */
export function equalVersions(build: FolderBuild): string[] {
  return build.history.versions.flatMap(({ manifest }) => (hasContentOf(build, manifest) ? manifest.version : []));
}

/** Returns null if people have taken the folder's content back from one of the files. */
export function chooseVersions(
  choosing: Choosing,
  build: FolderBuild,
  rollouts: readonly TrackedRollout[],
): VersionChoice[] | null {
  const { state, request, runs } = choosing;
  const equal = equalVersions(build).filter((version) => state.bundles.get(build.name)?.stillSigned.has(version));
  if (request.version !== undefined || !build.taken.includes(build.source.version))
    return [namedChoice(choosing, build, rollouts, equal)];
  if (rollouts.length === 0) return [{ version: forwardVersion(choosing, build, [], equal), rollouts: [] }];
  const behind = rollouts.filter((rollout) => !equal.some((version) => isAt(rollout, version)));
  if (behind.some((rollout) => isHeldBack(choosing, build, rollout))) return null;
  const back = new Map<TrackedRollout, string>();
  const obstacles = new Map<TrackedRollout, NoRollback>();
  for (const rollout of behind) {
    const target = rollbackTargets(state, rollout).find(({ version }) => equal.includes(version));
    if (target !== undefined) {
      const obstacle = obstacleTo(state, rollout, target, runs);
      if (obstacle === null) back.set(rollout, target.version);
      obstacles.set(rollout, obstacle ?? { why: "another rollout waits for it by `after`, and needs a new version" });
    } else if (rollout.past.reverts !== null) {
      const rollback = rollbackBefore(state, rollout, build.built, runs);
      obstacles.set(rollout, { why: "it has had no lower version with this content", rollback });
    }
  }
  const ahead = behind.filter((rollout) => !back.has(rollout));
  const waitingWith = ({ waiting }: TrackedRollout): string | undefined =>
    waiting.findLast(({ manifest }) => equal.includes(manifest.version))?.manifest.version;
  // If one file needs a new version, all get it, because `after` compares versions.
  const forward = ahead.every(waitingWith) ? [] : withAwaited(ahead, rollouts);
  const rollbacks = grouped(
    [...back.keys()].filter((each) => !forward.includes(each)),
    (each) => back.get(each),
  );
  if (forward.length === 0) return [...rollbacks, ...grouped(ahead, waitingWith)];
  const version = forwardVersion(choosing, build, forward, equal, rollouts);
  return [...rollbacks, { version, rollouts: forward.filter((each) => !isAt(each, version)), obstacles }];
}

function isAt({ present }: TrackedRollout, version: string): boolean {
  return present.published !== undefined && present.version === version;
}

function grouped(
  rollouts: readonly TrackedRollout[],
  versionOf: (rollout: TrackedRollout) => string | undefined,
): VersionChoice[] {
  return [...Map.groupBy(rollouts, versionOf)].map(([version = "", same]) => ({ version, rollouts: same }));
}

/** A person has named the version with `--version`, or has written a new one into bundle.yaml. */
function namedChoice(
  { request }: Choosing,
  build: FolderBuild,
  rollouts: readonly TrackedRollout[],
  equal: readonly string[],
): VersionChoice {
  const { source, taken, history } = build;
  const reusable = equal.flatMap((version) => findPublished(history, version)?.manifest ?? []);
  const version = chooseVersion(build, { taken, reusable }, request.version ?? source.version);
  const moved = rollouts.filter((rollout) => !isAt(rollout, version));
  const ahead = moved.find(({ present }) => isHigherVersion(present.version, version));
  // A person who releases sees what the lower number does. A merge has no such reader.
  if (ahead !== undefined && request.command === "apply") {
    throw new AppError("rollback", `${version} is lower than ${ahead.present.version} in ${ahead.file}`, {
      where: source.where("/version"),
      fix: "write a higher version, or leave that file out of `rollouts`",
    });
  }
  const reverted = request.version === undefined ? moved.filter(({ past }) => past.reverts !== null) : [];
  const obstacles = new Map(reverted.map((each) => [each, { why: `bundle.yaml asks for ${version}` }]));
  return { version, rollouts: moved, obstacles };
}

/** A new epoch or signing key must not bring content back, so the epoch does not count here. */
function isOfFolder(build: FolderBuild, { version }: PastVersion): boolean {
  const manifest = findPublished(build.history, version)?.manifest;
  return manifest !== undefined && hasContentOf(build, { ...manifest, epoch: build.built.manifest.epoch });
}

/** Returns the last version with the folder's content that the file has left. */
export function leftVersion(build: FolderBuild, { present, earlier }: TrackedRollout): PastVersion | undefined {
  return isOfFolder(build, present) ? undefined : earlier.find((each) => isOfFolder(build, each));
}

/** Says so if a person has moved the file away from this content, and nobody has restored it. */
function isHeldBack({ state, request, plan }: Choosing, build: FolderBuild, rollout: TrackedRollout): boolean {
  const { draft } = build;
  const { name, file, present, past } = rollout;
  if (isOfFolder(build, present)) return rolloutAtHub(state, name)?.isStopped === true;
  const left = leftVersion(build, rollout);
  if (left === undefined || past.reverts !== null || !past.uneditedSince.includes(present.version)) return false;
  const wasReverted = isHigherVersion(left.version, present.version);
  if (wasReverted && !past.uneditedSince.includes(left.version)) return false;
  if (present.published === undefined) return true;
  const paths = [...draft.paths, file];
  if (request.command === "release") {
    const went = `${wasReverted ? "was reverted" : "moved on"} from ${left.version} to ${present.version}`;
    plan.notice("note", paths, `${file} ${went}; add --version ${left.version} to roll it out again`);
    return true;
  }
  const what = wasReverted
    ? `which was reverted. Revert or correct that change in the folder`
    : "but the sites do not. Change the folder";
  plan.notice(
    "waiting",
    paths,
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
 * Another file of the folder may have it too.
 */
function forwardVersion(
  { runs }: Choosing,
  build: FolderBuild,
  moved: readonly TrackedRollout[],
  equal: readonly string[],
  all: readonly TrackedRollout[] = [],
): string {
  const { built, taken, history } = build;
  const candidates = [built.manifest.version, ...all.map(({ present }) => present.version)];
  const reusable = candidates
    .filter((version) => equal.includes(version))
    .flatMap((version) => findPublished(history, version) ?? [])
    .filter((published) => moved.every((rollout) => canGoForwardTo(published, rollout, runs)))
    .map(({ manifest }) => manifest);
  const above = (versions: readonly PastVersion[]): string =>
    chooseVersion(build, { taken, reusable, deployed: versions.map(({ version }) => version) });
  // The folder counts on from its own versions, which usually leads past a hotfix.
  const present = moved.map((rollout) => rollout.present);
  const own = above(present.filter(({ published }) => baseOf(published?.manifest) === undefined));
  return present.some(({ version }) => isHigherVersion(version, own)) ? above(present) : own;
}

function canGoForwardTo(published: PublishedVersion, rollout: TrackedRollout, runs: RunPreview): boolean {
  const { version } = published.manifest;
  const { present, earlier } = rollout;
  if (isAt(rollout, version)) return true;
  if (present.published !== undefined && isHigherVersion(present.version, version)) return false;
  return earlier.every((each) => each.version !== version) && !runs.isBelowFloor(rollout, published);
}
