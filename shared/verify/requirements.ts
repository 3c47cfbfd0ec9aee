import type { BundleManifest } from "../contract/documents/bundle-manifest.ts";
import { compareVersionOrder, type VersionOrder } from "../contract/documents/schema-types.ts";
import { isAtLeast } from "../semver.ts";

export interface CommittedVersion {
  version: string;
  requires: BundleManifest["requires"];
}

export interface Requirement {
  /** The required bundle. */
  bundle: string;
  atLeast: string;
}

/**
 * Returns the first requirement that the site does not meet, or null if it meets all. `has` is the
 * site's committed version of the required bundle, or null if it has none.
 */
export function unmetRequirement(
  { requires = [] }: Pick<BundleManifest, "requires">,
  committed: ReadonlyMap<string, Pick<CommittedVersion, "version">>,
): (Requirement & { has: string | null }) | null {
  for (const { bundle, atLeast } of requires) {
    const has = committed.get(bundle)?.version ?? null;
    if (has === null || !isAtLeast(has, atLeast)) return { bundle, atLeast, has };
  }
  return null;
}

/**
 * Returns the first requirement of another committed bundle (`by`) that would break if this version
 * were committed, or null if none would.
 */
export function brokenRequirement(
  next: Pick<BundleManifest, "name" | "version" | "remove">,
  committed: ReadonlyMap<string, Pick<CommittedVersion, "requires">>,
): (Requirement & { by: string }) | null {
  for (const [by, { requires = [] }] of committed) {
    if (by === next.name) continue;
    const needed = requires.find(({ bundle }) => bundle === next.name);
    if (needed === undefined || (next.remove !== true && isAtLeast(next.version, needed.atLeast))) continue;
    return { ...needed, by };
  }
  return null;
}

/**
 * `from` is the oldest version that a site may upgrade from. A site without the bundle can install
 * any version.
 */
export function isUpgradableFrom(from: VersionOrder | undefined, committed: VersionOrder | null): boolean {
  return from === undefined || committed === null || compareVersionOrder(committed, from) >= 0;
}
