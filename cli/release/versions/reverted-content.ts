import { jsonPointer } from "../../../shared/documents/validate.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { isHigherVersion } from "../../../shared/semver.ts";
import { askHub } from "../../agents/ask-hub.ts";
import { namedVersions } from "../../checkout/rollout-files.ts";
import type { SigningContext } from "../../checkout/signing-context.ts";
import type { CliContext } from "../../context.ts";
import { type BundleVersion, changesBetween } from "../../inspect/diff-bundles.ts";
import type { VersionContent } from "../../inspect/versions.ts";
import { findVersion } from "../../inspect/versions.ts";
import type { ReleasePlan } from "../plan-release.ts";
import { hasContentOf } from "./choose-version.ts";

/**
 * Warns if a release brings back what people have taken back, by a rollout file or at the hub. It
 * is no error, because the release may also have the fix, such as more memory for the same image.
 */
export async function revertedContentWarnings(
  { context, checkout }: SigningContext,
  plan: ReleasePlan,
): Promise<string[]> {
  const { name, version, history } = plan;
  const { repository } = checkout;
  const manifests = new Map(history.versions.map(({ manifest }) => [manifest.version, manifest]));
  const warnings = new Set<string>();
  for (const rollout of plan.outdated) {
    const named = (await namedVersions(repository.folder, rollout.file))
      .map((each) => each.version)
      .filter((each) => manifests.has(each));
    const [present, previous] = named;
    if (present === undefined || previous === undefined) continue;
    const reverted = named.filter(
      (each, index) => isHigherVersion(each, named[index - 1] ?? "") && named.indexOf(each) === index,
    );
    if (await isStopped(context, rollout.name)) reverted.unshift(present);
    const same = reverted.flatMap((each) => manifests.get(each) ?? []).find((each) => hasContentOf(plan, each));
    if (same !== undefined) warnings.add(`${name} ${version} has the content of ${same.version}, which was reverted`);
    // Only the next version after a rollback is compared field by field.
    const [last] = reverted;
    if (same !== undefined || (last !== present && last !== previous)) continue;
    const good = await findVersion(repository, name, last === present ? previous : present);
    for (const warning of keptChanges(plan, good, await findVersion(repository, name, last))) warnings.add(warning);
  }
  return [...warnings];
}

function isStopped(context: CliContext, rollout: string): Promise<boolean> {
  return askHub(context, async (hub) =>
    (await hub.rolloutsWithoutRuns()).rollouts.some((each) => each.name === rollout && each.isStopped),
  );
}

function keptChanges(
  { name, version, built, draft }: ReleasePlan,
  good: VersionContent,
  bad: VersionContent,
): string[] {
  const present = changedFields(good, built);
  const kept = [...changedFields(good, bad)].flatMap(([field, value]) => (present.get(field) === value ? field : []));
  if (kept.length === 0) return [];
  return [
    `${name} ${version} still has a change of ${bad.manifest.version}, which was reverted: ${listFirst(kept, 3)}. Unless this version has the fix, revert that change in ${draft.path} first`,
  ];
}

/** Maps the name of each changed field, or of a new or deleted object, to what it has become. */
export function changedFields(before: BundleVersion, after: BundleVersion): Map<string, string> {
  return new Map(
    changesBetween(before, after).flatMap(({ name, action, fields }): [string, string][] =>
      action === "change"
        ? fields.map((field) => [`${name} ${jsonPointer(field.path)}`, JSON.stringify(field.after ?? null)])
        : [[name, action]],
    ),
  );
}
