import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { isHigherVersion } from "../../shared/semver.ts";
import { recreateWarning } from "../../shared/texts/verb-effect.ts";
import { mayFailToRollBack } from "../../shared/waves/undo-recreate.ts";

/** Warns if sites may be unable to follow a revert in Git between these versions. */
export function rollbackWarnings(
  published: readonly { manifest: Pick<BundleManifest, "version" | "recreate" | "prune"> }[],
  from: string,
  to: string,
): string[] {
  const all = published.map(({ manifest }) => ({ ...manifest, pruneAllow: manifest.prune.allow }));
  const left = all.filter(({ version }) => isHigherVersion(version, to) && !isHigherVersion(version, from));
  return mayFailToRollBack(left) ? [recreateWarning(`the sites that run ${from}`)] : [];
}
