/** This file decides whether a revert can be a rollback, and says what to do if it cannot. */

import { existsSync } from "node:fs";
import { join } from "node:path";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { compareVersionOrder } from "../../shared/contract/documents/schema-types.ts";
import { changedFields } from "../../shared/promotion/stopped-changes.ts";
import { type WaitingFile, waitingPath } from "../../shared/promotion/waiting-file.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import { compareVersions } from "../../shared/version-order.ts";
import { sourceAt } from "../build/content/source-paths.ts";
import { type NamedVersion, namedVersions } from "../checkout/rollout-files.ts";
import { type PublishedVersion, readSignedManifest, versionOrder } from "../git/bundle-history.ts";
import { gitText } from "../git/run-git.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import { findVersion } from "../inspect/versions.ts";
import { isStillSigned } from "../release/plan-release.ts";
import { type Comparison, type OpenRollout, someOf } from "./comparison.ts";
import { revertSince, sitesWithOtherValues } from "./folder-history.ts";
import type { RunPreview } from "./run-preview.ts";
import { readWaitingFile } from "./waiting-files.ts";

/** Describes a time during which a rollout file named a version that may still be published. */
export interface PastVersion extends NamedVersion {
  published: PublishedVersion | undefined;
  /** Is set if the version has only waited, and the file has gone on to a later one. */
  hasOnlyWaited?: true;
}

/** Describes a rollout file with its past. */
export interface TrackedRollout extends OpenRollout {
  present: PastVersion;
  /** Lists the versions that the file has named before, newest first. */
  earlier: PastVersion[];
  /** Holds the rollout's list of waiting versions as it is in the work tree. */
  list: WaitingFile;
  /** These versions of the list still wait, oldest first. */
  waiting: PublishedVersion[];
  /** A person has written these versions of the list, or a later one, into the file. */
  passed: string[];
  /** This commit gave the file its present version, or has changed the list since. */
  since: string;
  /** Says whether the folder has had a revert after that commit. */
  change: "reverted" | "mixed" | null;
}

/** Says why a change is undone by a new version. A person could revert to `rollback` instead. */
export interface NoRollback {
  why: string;
  rollback?: { version: string; alsoUndoes?: string } | undefined;
}

/** `path` is the folder that the files belong to, or null if they belong to none. */
export async function trackRollouts(
  folder: string,
  path: string | null,
  rollouts: readonly OpenRollout[],
  versions: readonly PublishedVersion[],
): Promise<TrackedRollout[]> {
  const changes = new Map<string, TrackedRollout["change"]>();
  const withContent = (named: NamedVersion): PastVersion => ({
    ...named,
    published: versions.find(({ manifest }) => manifest.version === named.version),
  });
  const tracked: TrackedRollout[] = [];
  for (const rollout of rollouts) {
    const { version } = rollout.spec;
    const earlier = (await namedVersions(folder, rollout.file)).map(withContent);
    const present = (earlier[0]?.version === version && earlier.shift()) || withContent({ version, commit: "HEAD" });
    const list = await readWaitingFile(folder, rollout.name);
    const listed = list.waiting.flatMap((each) => withContent({ ...each, commit: "HEAD" }).published ?? []);
    const passed = listed.filter((each) => !isBelow(present.published, each)).map(({ manifest }) => manifest.version);
    const waiting = listed.filter(
      ({ manifest }) => manifest.source.path === path && !passed.includes(manifest.version),
    );
    const since = await lastChangeOfList(folder, rollout.name, present.commit);
    const own = changes.get(since) ?? (path === null ? null : await revertSince({ folder, path, treeish: since }));
    changes.set(since, own);
    const change = (await isRevertedHotfix(folder, rollout.name, present)) ? "reverted" : own;
    const waited = versions.filter(({ manifest }) => [...list.waited, ...passed].includes(manifest.version));
    const past = withWaited(present, earlier, waited);
    tracked.push({ ...rollout, present, earlier: past, list, waiting, passed, since, change });
  }
  return tracked;
}

/** A merge that `apply` has put on the list is dealt with, like one that has changed the file. */
async function lastChangeOfList(folder: string, rollout: string, since: string): Promise<string> {
  const file = waitingPath(rollout);
  return (await gitText(folder, ["rev-list", "-1", "--first-parent", `${since}..HEAD`, "--", file])) || since;
}

/**
 * A version that has only waited counts as named by the file, so that the revert of a later change
 * is a rollback. `waited` is sorted newest first.
 */
function withWaited(
  present: PastVersion,
  earlier: readonly PastVersion[],
  waited: readonly PublishedVersion[],
): PastVersion[] {
  return earlier.flatMap((named, index) => {
    const later = earlier[index - 1] ?? present;
    const between = waited.filter((each) => isBelow(named.published, each) && isBelow(each, later.published));
    const skipped = between.map((published): PastVersion => {
      const { version, source } = published.manifest;
      return { version, commit: source.commit, published, hasOnlyWaited: true };
    });
    return [...skipped, named];
  });
}

function isBelow(a: PublishedVersion | undefined, b: PublishedVersion | undefined): boolean {
  if (a === undefined || b === undefined) return false;
  const numbered = ({ manifest }: PublishedVersion) => ({ version: manifest.version, pair: versionOrder(manifest) });
  return compareVersions(numbered(a), numbered(b)) < 0;
}

/** Returns true if a revert has deleted the folder that gave the rollout its version. */
async function isRevertedHotfix(folder: string, rollout: string, { published, commit }: PastVersion): Promise<boolean> {
  const path = published?.manifest.source.path;
  if (path === undefined || existsSync(join(folder, path, "bundle.yaml"))) return false;
  const since = { folder, path, treeish: commit };
  return (await sourceAt(since))?.rollouts?.includes(rollout) === true && (await revertSince(since)) === "reverted";
}

/**
 * Lists the lower versions that a file can return to, newest first. The hub has stopped those from
 * which the file was reverted, so they are left out.
 */
export function returnableVersions({ present, earlier }: TrackedRollout): PastVersion[] {
  const found: PastVersion[] = [];
  for (const each of earlier) if (isHigherVersion((found.at(-1) ?? present).version, each.version)) found.push(each);
  return found;
}

/** Returns null if the file can be reverted to the target. */
export async function obstacleTo(
  comparison: Comparison,
  rollout: TrackedRollout,
  target: PastVersion,
  runs: RunPreview,
): Promise<NoRollback | null> {
  const { version, commit } = target;
  const refusal = await whySitesRefuse(comparison, rollout, target, runs);
  if (refusal !== null) return { why: refusal };
  const { folder } = comparison.signing.checkout.repository;
  const { secrets } = await sitesWithOtherValues(folder, commit, rollout.spec, runs.records);
  if (secrets.length > 0)
    return {
      why: `secrets of ${someOf(secrets)} have changed since ${version}`,
      rollback: { version, alsoUndoes: "the new secrets" },
    };
  if (rollout.change === "reverted") return null;
  return { why: `the change back to the content of ${version} is not marked as a revert`, rollback: { version } };
}

async function whySitesRefuse(
  { roots, signing }: Comparison,
  rollout: TrackedRollout,
  target: PastVersion,
  runs: RunPreview,
): Promise<string | null> {
  const { version, published } = target;
  const document = published && (await readSignedManifest(signing.checkout.repository.folder, published.commit));
  if (!published || !document || !isStillSigned({ ...published, document }, roots))
    return `${version} is no longer published with valid signatures`;
  const isTooOld = (await runs.knowsSites(rollout.spec.bundle))
    ? await runs.isBelowFloor(rollout, published)
    : isBelowOwnFloor(rollout, target, published);
  return isTooOld ? `${version} is below the floor of its sites` : null;
}

/** Without a hub, the sites are taken to have run each version that the file has named. */
function isBelowOwnFloor(
  { present, earlier }: TrackedRollout,
  target: PastVersion,
  { manifest }: PublishedVersion,
): boolean {
  const between = earlier.slice(0, earlier.indexOf(target)).filter(({ hasOnlyWaited }) => !hasOnlyWaited);
  const later = [present, ...between].flatMap(({ published }) => published?.manifest ?? []);
  return later.some(
    (each) =>
      compareVersionOrder(versionOrder(manifest), each.floor) < 0 &&
      // A site may return to its previous version, unless the running version is its own floor.
      (between.length > 0 || equalJson(each.floor, versionOrder(each))),
  );
}

/**
 * Finds the newest version that lacks the reverted change, if no version has the folder's content.
 * It compares content, because few Git hosts say in a revert which commit it undoes.
 */
export async function rollbackBefore(
  comparison: Comparison,
  rollout: TrackedRollout,
  reverted: BundleVersion,
  runs: RunPreview,
): Promise<NoRollback["rollback"]> {
  if (rollout.present.published === undefined) return undefined;
  const contentOf = ({ version }: PastVersion) =>
    findVersion(comparison.signing.checkout.repository, rollout.spec.bundle, version);
  const present = await contentOf(rollout.present);
  const undone = [...changedFields(present, reverted)];
  for (const candidate of returnableVersions(rollout)) {
    if ((await whySitesRefuse(comparison, rollout, candidate, runs)) !== null) break;
    const fields = changedFields(present, await contentOf(candidate));
    if (undone.length > 0 && undone.every(([field, value]) => fields.get(field) === value))
      return { version: candidate.version, alsoUndoes: "all other changes since that version" };
  }
  return undefined;
}

/** `schedule` says when the run of the new version reaches the sites. */
export function noRollbackText(
  { name, file, spec }: OpenRollout,
  { why, rollback }: NoRollback,
  schedule: string,
): string {
  return [
    `${name} gets a new version, because ${why}`,
    `Sites keep the undone change until that version reaches them (${schedule})`,
    ...(spec.lane === "emergency"
      ? []
      : [
          `To skip windows, soaks and freezes, write \`lane: emergency\` into ${file}, and let two people approve the run`,
        ]),
    ...rollbackAdvice(file, rollback),
  ].join(". ");
}

export function rollbackAdvice(file: string, rollback: NoRollback["rollback"]): string[] {
  if (rollback === undefined) return [];
  const also = rollback.alsoUndoes === undefined ? "" : `, which also reverts ${rollback.alsoUndoes}`;
  return [`To revert at once, write \`version: ${rollback.version}\` into ${file} in a pull request of its own${also}`];
}

/** Returns what a person must know before they merge a revert that rolls back to `version`. */
export async function rollbackRemarks(
  { signing, changed }: Comparison,
  { spec, earlier }: TrackedRollout,
  version: string,
  runs: RunPreview,
): Promise<string[]> {
  const commit = earlier.find((each) => each.version === version)?.commit ?? "HEAD";
  const { values } = await sitesWithOtherValues(signing.checkout.repository.folder, commit, spec, runs.records);
  return [
    ...(values.length === 0
      ? []
      : [
          `the values of ${someOf(values)} have changed. These sites get the values with which they last ran ${version}. New values then have to pass the waves, soaks and windows`,
        ]),
    ...(changed.size === 0 ? [] : ["keep the title of the revert when you merge, or there is no rollback"]),
  ];
}
