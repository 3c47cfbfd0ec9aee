import type { BundleDetails } from "../../../../shared/contract/api/bundle.ts";

/** The style sheet has this many colours for versions. */
const COLOURS = 6;

/**
 * Maps the digests of the versions that a chart names to their colours, which all differ. The
 * versions that sites run now come before the newest ones. A colour follows from the version's
 * signed place in the order of its bundle, so it changes only if a more common version needs it.
 */
export function versionColours({
  versions,
  history,
}: Pick<BundleDetails, "versions" | "history">): Map<string, number> {
  const named = history.versions
    .toReversed()
    .toSorted((a, b) => (b.sites.at(-1) ?? 0) - (a.sites.at(-1) ?? 0))
    .slice(0, COLOURS);
  const free = new Set(Array.from({ length: COLOURS }, (_, index) => index + 1));
  const colours = new Map<string, number>();
  for (const { digest } of named) {
    const [, place] = versions.find((version) => version.digest === digest)?.published?.order ?? [];
    const own = place === undefined ? 0 : 1 + ((place + COLOURS - 1) % COLOURS);
    if (free.delete(own)) colours.set(digest, own);
  }
  const spare = [...free];
  for (const { digest } of named) if (!colours.has(digest)) colours.set(digest, spare.shift() ?? 1);
  return colours;
}
