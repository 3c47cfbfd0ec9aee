import type { ImageFile } from "../../hub/common/contract/images.ts";
import { AppError } from "../../shared/errors.ts";
import { hexOf } from "../../shared/images/image-layout.ts";
import { partsOf } from "../../shared/images/oci.ts";
import { INDEX_MAX_BYTES, mirrorPath, readIndex } from "../../shared/source/mirror-layout.ts";
import { type ImageMirror, imagesOfVersion, readDocument, readFileOf, versionsIn } from "./image-mirror.ts";

/**
 * Images are published before their version, so a younger file may belong to a version that is
 * still being published.
 */
const YOUNG_MS = 86_400_000;

export interface PruneRule {
  /** This many of each bundle's newest versions keep their images. */
  newest: number;
  /** These versions keep their images too. Each entry is a version's digest, or a prefix of it. */
  inUse: readonly string[];
  now: number;
}

/** Returns the files that no kept version needs. */
export async function unusedImageFiles(mirror: ImageMirror, { newest, inUse, now }: PruneRule): Promise<ImageFile[]> {
  const index = await readFileOf(mirror, mirrorPath.index, INDEX_MAX_BYTES);
  if (index === null) throw new AppError("not-found", "there is no mirror here", { where: mirror.name });
  const kept = new Set<string>();
  const keep = async (digest: string): Promise<void> => {
    if (kept.has(hexOf(digest))) return;
    kept.add(hexOf(digest));
    const document = await readDocument(mirror, digest);
    const { manifests, blobs } = document === null ? { manifests: [], blobs: [] } : partsOf(document, digest);
    for (const blob of blobs) kept.add(hexOf(blob));
    for (const manifest of manifests) await keep(manifest);
  };
  for (const bundle of Object.keys(readIndex(index).bundles)) {
    for (const [age, { version, digest }] of (await versionsIn(mirror, bundle)).entries()) {
      if (age >= newest && !inUse.some((start) => digest.startsWith(start))) continue;
      for (const image of await imagesOfVersion(mirror, bundle, version)) await keep(image.digest);
    }
  }
  // The name of a delta begins with the digest of the layer that it produces.
  const isKept = (path: string): boolean => kept.has(/^images\/(?:blobs\/sha256|deltas)\/(\w+)/.exec(path)?.[1] ?? "");
  return (await mirror.list()).filter(({ path, writtenAt }) => !isKept(path) && now - Date.parse(writtenAt) > YOUNG_MS);
}
