/** A version has all that was merged before it, but a person means a lane for one change. */

import { listFirst } from "../../shared/list-first.ts";
import { keptChanges } from "../../shared/promotion/stopped-changes.ts";
import type { Harm } from "../build/harms.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import type { Findings } from "./findings.ts";
import type { UnfinishedWork, VersionToCheck } from "./version-to-check.ts";

export function checkCarriedChanges({ after, rollouts }: VersionToCheck): Findings {
  const { name, version } = after.manifest;
  // The last rollout is usually production.
  const harms = rollouts.toReversed().flatMap(({ file, unfinished }): Harm[] => {
    const carried = unfinished === undefined ? null : describeCarried(after, unfinished);
    if (unfinished === undefined || carried === null) return [];
    const lines = `\`name: ${name}\` and \`base: ${unfinished.settled.manifest.version}\``;
    const message = `in the fast lane of ${file}, ${name} ${version} ${carried}`;
    const fix = `to speed up only your change, make it a hotfix, with ${lines} in bundles/${name}-hotfix/bundle.yaml. Or leave the lane out`;
    // The name stays the same if a merge becomes a version between the plan and the job.
    return [{ kind: "carried-change", subject: name, message, fix }];
  });
  return { harms };
}

/** Returns null if the version has only the change for which the lane is meant. */
function describeCarried(after: BundleVersion, work: UnfinishedWork): string | null {
  const { settled, isAssumed, versions, merges } = work;
  for (const other of versions.toReversed()) {
    const kept = keptChanges(after, { stopped: other, good: settled });
    if (kept.length > 0)
      return `would take along changes of ${other.manifest.version}, which has not passed its waves: ${listFirst(kept, 3)}`;
  }
  if (merges.length > 1) return `would bring ${merges.length} changes, and not only yours: ${listFirst(merges, 5)}`;
  if (!isAssumed) return null;
  return `may take along changes of ${settled.manifest.version}, because the hub has not said whether that version has passed its waves`;
}
