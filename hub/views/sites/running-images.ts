import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { Snapshot } from "../snapshot.ts";

/** Maps the short digest of each version that a site runs to the images in its signed manifest. */
export function runningImages({ bundles, members }: Pick<Snapshot, "bundles" | "members">): Record<string, string[]> {
  const running = new Set<string>();
  for (const { site } of members) for (const { digest } of site.report?.body.items ?? []) running.add(digest);
  const images: Record<string, string[]> = {};
  for (const version of [...bundles.values()].flatMap((versions) => [...versions.values()])) {
    if (version.kind !== "accepted" || version.images === undefined || version.images.length === 0) continue;
    const digest = shortenDigest(version.digest);
    if (running.has(digest)) images[digest] = [...version.images];
  }
  return images;
}
