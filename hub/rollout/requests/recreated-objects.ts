import { equalJson } from "../../../shared/documents/canonical-json.ts";
import { supports } from "../../../shared/features.ts";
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
  if (supports(site.agent, "restoredObjects")) return left.some(recreatesOwnerOfClaims);
  // An older agent follows only the rules of the version to which it goes back.
  const rules = withRules.find(({ digest }) => digest === to)?.recreate ?? [];
  return left.some(({ recreate = [] }) => recreate.some((rule) => !rules.some((each) => equalJson(each, rule))));
}

/** A StatefulSet can own its claims only if `prune.allow` selects it, or all claims. */
function recreatesOwnerOfClaims({ recreate = [], pruneAllow = [] }: VersionObjects): boolean {
  const mayOwnClaims = pruneAllow.some(
    ({ kind = "PersistentVolumeClaim", name }) =>
      kind === "StatefulSet" || (kind === "PersistentVolumeClaim" && name === undefined),
  );
  return mayOwnClaims && recreate.some(({ kind }) => kind === "StatefulSet");
}
