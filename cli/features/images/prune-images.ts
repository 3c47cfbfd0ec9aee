import type { ImageFile } from "../../../shared/contract/api/images.ts";
import { AppError } from "../../../shared/errors.ts";
import { imageParts, isUnusedImageFile } from "../../../shared/mirror/image-parts.ts";
import { INDEX_MAX_BYTES, mirrorPath, readIndex } from "../../../shared/source/mirror-layout.ts";
import { type ImageMirror, imagesOfVersion, readDocument, readFileOf, versionsIn } from "./image-mirror.ts";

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
  const images: string[] = [];
  for (const bundle of Object.keys(readIndex(index).bundles)) {
    for (const [age, { version, digest }] of (await versionsIn(mirror, bundle)).entries()) {
      if (age >= newest && !inUse.some((start) => digest.startsWith(start))) continue;
      for (const image of await imagesOfVersion(mirror, bundle, version)) images.push(image.digest);
    }
  }
  const kept = await imageParts(images, (digest) => readDocument(mirror, digest));
  return (await mirror.list()).filter((file) => isUnusedImageFile(file, kept, now));
}
