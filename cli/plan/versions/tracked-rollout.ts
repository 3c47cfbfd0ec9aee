/** This file puts the versions that a rollout file has named next to what is published. */

import { keptVersions } from "../../../shared/contract/documents/rollout.ts";
import { isHigherVersion } from "../../../shared/semver.ts";
import { compareVersions } from "../../../shared/version-order.ts";
import type { NamedVersion } from "../../checkout/rollout-files.ts";
import { type BundleHistory, type PublishedVersion, versionOrder } from "../../git/bundle-history.ts";
import type { RolloutPast, RolloutState } from "../fleet-state.ts";

/** Describes a time during which a rollout file named a version that may still be published. */
export interface PastVersion extends NamedVersion {
  published: PublishedVersion | undefined;
  /** Is set if the version has only waited, and the file has gone on to a later one. */
  hasOnlyWaited?: true;
}

export interface TrackedRollout extends Omit<RolloutState, "present" | "past"> {
  past: RolloutPast;
  /** This is not published if the file is new, or if it names the version of a coming release. */
  present: PastVersion;
  /** Lists the versions that the file has named before, newest first. */
  earlier: PastVersion[];
  /** These versions of the list still wait, oldest first. */
  waiting: PublishedVersion[];
  /** A person has written these versions of the list, or a later one, into the file. */
  passed: string[];
}

export const NO_PAST: RolloutPast = {
  named: [],
  reverts: null,
  merges: [],
  newMerges: [],
  mergedAt: null,
  uneditedSince: [],
  changedValues: new Map(),
};

/** A version that no commit has named yet has this commit. */
export const UNCOMMITTED = "HEAD";

export function findPublished({ versions }: BundleHistory, version: string | undefined): PublishedVersion | undefined {
  return versions.find(({ manifest }) => manifest.version === version);
}

/** `path` is the folder that the file belongs to, if there is one. */
export function trackRollout(rollout: RolloutState, history: BundleHistory, path?: string): TrackedRollout {
  const { spec, list, past = NO_PAST } = rollout;
  const withContent = (named: NamedVersion): PastVersion => ({
    ...named,
    published: findPublished(history, named.version),
  });
  const named = withoutKept(past.named).map(withContent);
  const isCommitted = rollout.present !== null && named[0]?.version === rollout.present;
  const uncommitted = {
    version: rollout.present ?? spec.version,
    commit: UNCOMMITTED,
    published: findPublished(history, rollout.present ?? undefined),
  };
  const [present = uncommitted, ...earlier] = isCommitted ? named : [uncommitted, ...named];
  const listed = list.waiting.flatMap(({ version }) => findPublished(history, version) ?? []);
  const passed = listed.filter((each) => !isBelow(present.published, each)).map(({ manifest }) => manifest.version);
  const waiting = listed.filter(({ manifest }) => manifest.source.path === path && !passed.includes(manifest.version));
  const waited = history.versions.filter(({ manifest }) => [...list.waited, ...passed].includes(manifest.version));
  return { ...rollout, past, present, earlier: withWaited(present, earlier, waited), waiting, passed };
}

/**
 * Leaves out the versions that have made way for a hotfix, because the file has not reverted them.
 * As at the hub, `keep` counts only when the file names a version for the first time.
 */
function withoutKept(named: readonly NamedVersion[]): NamedVersion[] {
  let kept: readonly string[] = [];
  return named.filter(({ version, keep = [] }, index) => {
    if (kept.includes(version)) return false;
    const isFirst = keep.length > 0 && named.findLastIndex((each) => each.version === version) === index;
    kept = isFirst ? keptVersions({ version, keep: [...keep] }) : [];
    return true;
  });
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

/**
 * Lists the lower versions that a file can return to, newest first. The hub has stopped those from
 * which the file was reverted, so they are left out.
 */
export function returnableVersions({ present, earlier }: TrackedRollout): PastVersion[] {
  const found: PastVersion[] = [];
  for (const each of earlier) if (isHigherVersion((found.at(-1) ?? present).version, each.version)) found.push(each);
  return found;
}

/** Lists the versions from which the file was reverted, and that it has not named since. */
export function revertedInGit(rollout: TrackedRollout): PastVersion[] {
  const kept = new Set([rollout.present, ...returnableVersions(rollout)].map(({ version }) => version));
  const isPassed = ({ version }: PastVersion, index: number): boolean =>
    [rollout.present, ...rollout.earlier.slice(0, index)].some((later) => isHigherVersion(version, later.version));
  return rollout.earlier.filter((each, index) => !kept.has(each.version) && isPassed(each, index));
}

/** Returns true if the file named a higher version before its present one. */
export function wentBack({ present, earlier }: TrackedRollout): boolean {
  return isHigherVersion(earlier[0]?.version ?? "", present.version);
}
