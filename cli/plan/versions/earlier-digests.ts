import type { BundleHistory, PublishedVersion } from "../../git/bundle-history.ts";
import { type PastVersion, type TrackedRollout, wentBack } from "./tracked-rollout.ts";

/**
 * The lock has dropped the images that a revert brings back, and their tags may have moved since.
 * The lock of a new hotfix lacks its images, too. This returns their earlier digests.
 */
export function earlierDigests(rollouts: readonly TrackedRollout[], { versions }: BundleHistory): Map<string, string> {
  const named = rollouts.flatMap((rollout): Pick<PastVersion, "published">[] => {
    const { present, earlier, waiting, past } = rollout;
    if (past.reverts === "all")
      return [...waiting.toReversed().map((published) => ({ published })), present, ...earlier];
    const { source, seq = 0 } = present.published?.manifest ?? {};
    const older = versions.filter(({ manifest }) => manifest.seq < seq);
    return wentBack(rollout) || isNewHotfix(source?.path, older) ? [present] : [];
  });
  const images = named.toReversed().flatMap(({ published }) => published?.manifest.images ?? []);
  return new Map(images.map(({ ref, digest }) => [ref, digest]));
}

/** Returns true if the bundle has versions, but none of them from this folder. */
export function isNewHotfix(path: string | undefined, versions: readonly PublishedVersion[]): boolean {
  return versions.length > 0 && versions.every(({ manifest }) => manifest.source.path !== path);
}
