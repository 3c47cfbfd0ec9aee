import { compareVersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import type { Difference } from "../../../shared/kubernetes/json-differences.ts";
import { isHigherVersion } from "../../../shared/semver.ts";
import { isHotfix, SHARED_FILES } from "../../build/content/hotfix-files.ts";
import type { Checkout } from "../../checkout/checkout.ts";
import { type RolloutOfBundle, rolloutsOf, withoutPartialRemovals } from "../../checkout/rollout-files.ts";
import { readHistory } from "../../git/bundle-history.ts";
import { changesBetween } from "../../inspect/diff-bundles.ts";
import type { ReleasePlan } from "../plan-release.ts";
import { rollbackWarnings } from "../versions/rollback-warnings.ts";

/**
 * Says what a release means for the other versions that rollout files name. The hub orders
 * versions by their numbers, but floors follow the order of publication.
 */
export async function hotfixWarnings(checkout: Checkout, plan: ReleasePlan): Promise<string[]> {
  const { name, version, outdated, isPublished } = plan;
  const { repository } = checkout;
  const rollouts = await withoutPartialRemovals(checkout, await rolloutsOf(checkout, name));
  // The order of versions does not matter to the sites that lose the bundle.
  if (plan.built.manifest.remove === true && !outdated.some(({ file }) => rollouts.some((each) => each.file === file)))
    return [];
  const higher = rollouts.filter(({ deployed }) => isHigherVersion(deployed ?? "", version));
  const back = higher.filter(({ file }) => outdated.some((each) => each.file === file));
  const warnings = back.map(
    ({ file, deployed }) => `${file} now names the lower version ${version}, which reverts ${deployed}`,
  );
  for (const from of new Set(back.map(({ deployed }) => deployed ?? "")))
    warnings.push(...rollbackWarnings((await readHistory(repository, name)).versions, from, version));
  warnings.push(...skippedVersions(plan, rollouts), ...withoutFix(plan));
  const waiting = new Set(higher.filter((each) => !back.includes(each)).map(({ deployed }) => deployed));
  if (isPublished || waiting.size === 0) return warnings;
  for (const { manifest } of (await readHistory(repository, name)).versions) {
    const { version: next, epoch, seq } = manifest;
    if (!waiting.has(next)) continue;
    const advice = `release the content of ${next} as a new version for them`;
    if (compareVersionOrder([epoch, seq], plan.position.floor) < 0) {
      warnings.push(`sites that run ${version} will refuse ${next}, which is below their floor; ${advice}`);
    }
  }
  return warnings;
}

/** People make the fix where the manifests are, which may be in the shared files. */
function withoutFix({ before, built, draft, name, version, isPublished }: ReleasePlan): string[] {
  if (before === null || isPublished || !isHotfix(draft.path, { name })) return [];
  const changes = changesBetween(before, built);
  const isSetting = ({ path }: Difference): boolean => path[0] !== "floor";
  if (changes.some((each) => each.name !== "bundle.json" || each.fields.some(isSetting))) return [];
  const where =
    SHARED_FILES in built.manifest.source.inputs ? ", because a hotfix gets no change of the shared files" : "";
  return [
    `the hotfix ${version} changes nothing since ${before.manifest.version}. Make the fix in ${draft.path}${where}`,
  ];
}

/** A hotfix that simply gets the next free number is higher than the release in staging. */
function skippedVersions({ version, outdated }: ReleasePlan, rollouts: readonly RolloutOfBundle[]): string[] {
  const others = rollouts.filter(({ file }) => outdated.every((each) => each.file !== file));
  return outdated.flatMap(({ file, deployed: before }) => {
    const skipped = others.find(
      ({ deployed }) => isHigherVersion(deployed ?? "", before ?? "") && isHigherVersion(version, deployed ?? ""),
    );
    if (skipped === undefined) return [];
    return `${file} skips ${skipped.deployed} of ${skipped.file}. If it names that version later, that reverts ${version}, so release that content under a higher number instead`;
  });
}
