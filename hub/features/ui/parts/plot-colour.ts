import type { BundleDetails } from "../../../../shared/contract/api/bundle.ts";

/** The style sheet has this many colours for versions. */
export const VERSION_COLOURS = 6;

/**
 * Returns the number of a version's colour. It follows from the version's signed place in the order
 * of its bundle, so it never changes, and six versions in a row have different colours.
 */
export function colourOf({ versions }: Pick<BundleDetails, "versions">, digest: string | null): number | "unknown" {
  const order = versions.find((version) => version.digest === digest)?.published?.order;
  return order === undefined ? "unknown" : 1 + ((order[1] + VERSION_COLOURS - 1) % VERSION_COLOURS);
}
