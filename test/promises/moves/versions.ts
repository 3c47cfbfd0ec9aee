/** The ConfigMap `spooler` moves from the bundle `pos` to the bundle `printer`. */

export const MOVED = "spooler";
export const BUNDLES = ["pos", "printer"] as const;
export type BundleName = (typeof BUNDLES)[number];

/** `plain` is a copy without the annotation, and `annotated` is a copy that names `printer`. */
export const VERSIONS = {
  "pos 1": "plain",
  "pos 2": "annotated",
  "pos 3": "annotated",
  "pos 4": "none",
  "printer 1": "none",
  "printer 2": "annotated",
  "printer 3": "annotated",
} as const;
export type VersionName = keyof typeof VERSIONS;

export function bundleOf(version: VersionName): BundleName {
  return version.split(" ")[0] as BundleName;
}
