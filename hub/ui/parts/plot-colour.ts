import type { BundleDetails } from "../../common/contract/bundle.ts";

/** The newest good version has colour 1, so a failed version does not change the other colours. */
export function colourOf(versions: BundleDetails["history"]["versions"], index: number): number | "failed" {
  return versions[index]?.hasFailed ? "failed" : versions.slice(index).filter(({ hasFailed }) => !hasFailed).length;
}
