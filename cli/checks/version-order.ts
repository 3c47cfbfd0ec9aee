/**
 * This file says what a version means for the other versions that rollout files name. The hub
 * orders versions by their numbers, but floors follow the order of publication.
 */

import { compareVersionOrder } from "../../shared/contract/documents/schema-types.ts";
import type { Difference } from "../../shared/kubernetes/json-differences.ts";
import { compareVersions } from "../../shared/mirror/compare-versions.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import { baseOf } from "../build/content/hotfix-base.ts";
import { isHotfix, SHARED_FILES } from "../build/content/hotfix-files.ts";
import type { Findings } from "./findings.ts";
import { rollbackWarnings } from "./rollback-warnings.ts";
import type { CheckedRollout, VersionToCheck } from "./version-to-check.ts";

export function checkVersionOrder(version: VersionToCheck): Findings {
  const { after, history, rollouts, otherRollouts, folder } = version;
  const number = after.manifest.version;
  const left = rollouts.filter((rollout) => isHigherVersion(namedBy(rollout), number));
  const ofRollback = left.flatMap((rollout) => rollbackWarnings(history.versions, namedBy(rollout), number));
  // The order of versions does not matter to the sites that lose the bundle.
  if (folder === null || after.manifest.remove === true) return { warnings: ofRollback };
  const removes = (rollout: CheckedRollout): boolean =>
    history.versions.some(({ manifest }) => manifest.version === namedBy(rollout) && manifest.remove === true);
  const others = otherRollouts.filter((rollout) => !removes(rollout));
  // The hub takes a lower number for a revert, which may not be what a person meant.
  const ofLower = (version.baseline.isKnownGood && version.isPublished ? [] : left).map(
    (rollout) => `${rollout.file} now names the lower version ${number}, which reverts ${namedBy(rollout)}`,
  );
  return {
    warnings: [
      ...ofLower,
      ...ofRollback,
      ...skippedVersions(version, others),
      ...withoutFix(version),
      ...belowFloor(version, others),
    ],
  };
}

/** Returns an empty text for a new file. */
function namedBy({ before }: CheckedRollout): string {
  return before?.version ?? "";
}

function belowFloor({ after, history, isPublished }: VersionToCheck, others: readonly CheckedRollout[]): string[] {
  const { version, floor } = after.manifest;
  if (isPublished) return [];
  return history.versions.flatMap(({ manifest: { version: next, epoch, seq } }) => {
    const isNext = isHigherVersion(next, version) && others.some((rollout) => namedBy(rollout) === next);
    if (!isNext || compareVersionOrder([epoch, seq], floor) >= 0) return [];
    return `sites that run ${version} will refuse ${next}, which is below their floor; release the content of ${next} as a new version for them`;
  });
}

/** People make the fix where the manifests are, which may be in the shared files. */
function withoutFix({ after, baseline: { named }, folder, isPublished }: VersionToCheck): string[] {
  const { name, version, source } = after.manifest;
  const base = baseOf(after.manifest);
  if (named === null || folder === null || isPublished || !isHotfix(folder.path, { name, base })) return [];
  const { changes } = compareVersions(named, after);
  const isSetting = ({ path }: Difference): boolean => path[0] !== "floor";
  if (changes.some((each) => each.name !== "bundle.json" || each.fields.some(isSetting))) return [];
  const where = SHARED_FILES in source.inputs ? ", because a hotfix gets no change of the shared files" : "";
  return [
    `the hotfix ${version} changes nothing since ${named.manifest.version}. Make the fix in ${folder.path}${where}`,
  ];
}

/** A hotfix that simply gets the next free number is higher than the release in staging. */
function skippedVersions({ after, rollouts }: VersionToCheck, others: readonly CheckedRollout[]): string[] {
  const { version } = after.manifest;
  return rollouts.flatMap((rollout) => {
    const skipped = others.find(
      (other) => isHigherVersion(namedBy(other), namedBy(rollout)) && isHigherVersion(version, namedBy(other)),
    );
    if (skipped === undefined) return [];
    return `${rollout.file} skips ${namedBy(skipped)} of ${skipped.file}. If it names that version later, that reverts ${version}, so release that content under a higher number instead`;
  });
}
