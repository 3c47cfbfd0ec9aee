import type { BundleView } from "../../../shared/contract/api/fleet.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { isInScope } from "../../../shared/verify/bundle.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { hasEnded } from "../../rollout/model/run.ts";
import { lastRuns, type Snapshot } from "../snapshot.ts";

/**
 * Explains why a site runs a bundle that is not meant for it, usually because its labels changed.
 */
export function leftBehindReasons(
  snapshot: Pick<Snapshot, "bundles" | "runs">,
): (member: FleetMember, bundle: BundleView) => string | null {
  const isMeantFor = scopeCheck(snapshot);
  const byBundle = Map.groupBy(lastRuns(snapshot).values(), ({ target }) => target.bundle);
  return (member, { bundle, digest, wanted }) => {
    if (digest === null || member.retired === true) return null;
    const runs = byBundle.get(bundle) ?? [];
    const selecting = runs.filter((run) => !hasEnded(run) && matchesLabels(run.spec.sites, member.labels));
    const isInOwnScope = isMeantFor(member, digest);
    if (selecting.some(({ target }) => isInOwnScope || isMeantFor(member, shortenDigest(target.digest)))) return null;
    // People at the site may run a bundle without a rollout.
    if (isInOwnScope && (wanted === null || runs.length === 0)) return null;
    const cause = isInOwnScope ? "no rollout selects the site" : "the site has left its scope";
    return `keeps ${bundle} without updates: ${cause}; to remove it, run \`skerry bundle remove ${bundle} --selector LABELS\``;
  };
}

/**
 * Returns a check of whether a version's scope includes a site. The check takes a short digest, and
 * returns true for an unknown version.
 */
export function scopeCheck({ bundles }: Pick<Snapshot, "bundles">): (member: FleetMember, digest: string) => boolean {
  const scopes = new Map<string, BundleManifest["scope"]>();
  for (const versions of bundles.values()) {
    for (const version of versions.values()) {
      if (version.kind === "accepted" && version.scope !== undefined)
        scopes.set(shortenDigest(version.digest), version.scope);
    }
  }
  return (member, digest) => {
    const scope = scopes.get(digest);
    return scope === undefined || isInScope({ scope }, member);
  };
}
