import { compareVersionOrder } from "../../shared/documents/schema-types.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import { readHistory } from "../git/bundle-history.ts";
import { findVersion } from "../inspect/versions.ts";
import type { Checkout } from "./checkout.ts";
import type { ReleasePlan } from "./plan-release.ts";
import { rolloutsOf } from "./rollout-files.ts";
import { hasJobs } from "./unseen-changes.ts";

/**
 * Says what a release means for the higher versions that rollout files name. The hub orders
 * versions by their numbers, but floors and older agents follow the order of publication.
 */
export async function hotfixWarnings(checkout: Checkout, plan: ReleasePlan): Promise<string[]> {
  const { name, version, outdated, isPublished } = plan;
  const { repository } = checkout;
  const higher = (await rolloutsOf(checkout, name)).filter(({ deployed }) => isHigherVersion(deployed ?? "", version));
  const back = higher.filter(({ file }) => outdated.some((each) => each.file === file));
  const warnings = back.map(({ file, deployed }) => `${file} steps back to ${version}, which reverts ${deployed}`);
  const waiting = new Set(higher.filter((each) => !back.includes(each)).map(({ deployed }) => deployed));
  if (isPublished || waiting.size === 0) return warnings;
  for (const { manifest } of (await readHistory(repository, name)).versions) {
    const { version: next, epoch, seq } = manifest;
    if (!waiting.has(next)) continue;
    const advice = `release the content of ${next} as a new version for them`;
    if (compareVersionOrder([epoch, seq], plan.floor) < 0) {
      warnings.push(`sites that run ${version} will refuse ${next}, which is below their floor; ${advice}`);
    } else if (hasJobs(await findVersion(repository, name, next))) {
      warnings.push(`agents before 0.6.0 run no Jobs when they go from ${version} to ${next}; ${advice}`);
    }
  }
  return warnings;
}
