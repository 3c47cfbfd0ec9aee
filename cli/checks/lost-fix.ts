/** A hotfix is made beside the bundle's own folder, whose next version may therefore lack it. */

import { listFirst } from "../../shared/list-first.ts";
import { lackingChanges } from "../../shared/promotion/stopped-changes.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import { type Findings, mergeFindings } from "./findings.ts";
import type { RunningFix, VersionToCheck } from "./version-to-check.ts";

/** Names what the version lacks of the fix. Another tag may have the fix, but nobody can tell. */
export function lostParts(version: BundleVersion, { hotfix, base }: RunningFix): string[] {
  // Each version may bring its own Jobs, so they count only if the fix is in nothing else.
  const isJob = (change: string): boolean => change.startsWith("batch/v1 Job ");
  const isInJobs = lackingChanges(base, hotfix, base).every(isJob);
  return lackingChanges(version, hotfix, base).filter((change) => isInJobs || !isJob(change));
}

export function checkLostFix({ after, folder, rollouts }: VersionToCheck): Findings {
  const { name, version, source, remove } = after.manifest;
  const ofRollouts = rollouts.map(({ fix }): Findings => {
    if (fix === undefined || remove === true || fix.hotfix.manifest.source.path === source.path) return {};
    const subject = fix.hotfix.manifest.version;
    const parts = lostParts(after, fix);
    // The way back to the base is the rollback of the hotfix.
    if (parts.length === 0 || version === fix.base.manifest.version) return {};
    const message = `${name} ${version} would take away the fix of ${subject}: ${listFirst(parts, 3)}`;
    if (!fix.isWanted)
      return { warnings: [`${message}. If that is not meant, restore ${fix.hotfix.manifest.source.path}`] };
    const remedy = folder === null ? "name a version that has the fix" : `make the same change in ${folder.path}`;
    return {
      harms: [{ kind: "lost-fix", subject, message, fix: `${remedy}, unless the version has the fix in another form` }],
    };
  });
  return mergeFindings(ofRollouts);
}
