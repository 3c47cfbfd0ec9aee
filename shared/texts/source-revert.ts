import type { BundleRevertView } from "../contract/api/bundle-revert.ts";
import { shellLine } from "../shell-line.ts";

/** Returns the command that takes the reverted versions out of `main`, or null if there is none. */
export function sourceRevertCommand({
  bundle,
  to,
  versions,
}: Pick<BundleRevertView, "bundle" | "to"> & { versions: readonly string[] }): string | null {
  if (to === null || versions.length === 0) return null;
  return shellLine("skerry", "bundle", "revert", bundle, ...versions, "--to", to);
}
