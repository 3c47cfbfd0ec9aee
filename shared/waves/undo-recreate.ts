import type { BundleManifest } from "../contract/documents/bundle-manifest.ts";
import type { PruneAllow } from "../render/data-protection.ts";

interface Rules {
  recreate?: BundleManifest["recreate"];
  pruneAllow?: PruneAllow | undefined;
}

/** Returns true if a site cannot roll back once a `recreate` rule in `left` has acted. */
export function mayFailToRollBack(left: readonly Rules[]): boolean {
  return left.some(recreatesOwnerOfClaims);
}

/** A StatefulSet can own its claims only if `prune.allow` selects it, or all claims. */
function recreatesOwnerOfClaims({ recreate = [], pruneAllow = [] }: Rules): boolean {
  const mayOwnClaims = pruneAllow.some(
    ({ kind = "PersistentVolumeClaim", name }) =>
      kind === "StatefulSet" || (kind === "PersistentVolumeClaim" && name === undefined),
  );
  return mayOwnClaims && recreate.some(({ kind }) => kind === "StatefulSet");
}
