import { mayFailToRollBack } from "../../../shared/waves/undo-recreate.ts";
import { commitsOf } from "../../fleet/commits.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { VersionObjects } from "./orphaned-objects.ts";

/**
 * Returns true if the site cannot undo a `recreate` rule of a version that it has committed since
 * `to`. The hub does not know whether the rule has had an effect, so the site still tries.
 */
export function cannotUndoRecreate(
  bundle: string,
  { member: { site }, to }: { member: FleetMember; to: string },
  withRules: readonly VersionObjects[],
): boolean {
  const commits = commitsOf(site, bundle);
  const since = commits.slice(commits.findLastIndex(({ digest }) => to.startsWith(digest)) + 1);
  const left = withRules.filter((version) => since.some(({ digest }) => version.digest.startsWith(digest)));
  return mayFailToRollBack(left);
}
