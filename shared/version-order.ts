import { compareVersionOrder, type VersionOrder } from "./contract/documents/schema-types.ts";
import { compareSemver, parseBundleVersion } from "./semver.ts";

export interface NumberedVersion {
  version: string;
  pair: VersionOrder;
}

/**
 * Orders versions by their numbers, because a hotfix 1.2.1 is often published after 1.3.0. The
 * order of publication decides between equal numbers, and between names that are no semantic
 * versions, such as the hashes of Git commits.
 */
export function compareVersions(a: NumberedVersion, b: NumberedVersion): number {
  const [first, second] = [parseBundleVersion(a.version), parseBundleVersion(b.version)];
  return (first && second && compareSemver(first, second)) || compareVersionOrder(a.pair, b.pair);
}
