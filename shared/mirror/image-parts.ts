import type { ImageFile } from "../contract/api/images.ts";
import { sha256Hex } from "../crypto/sha256.ts";
import { imagePath } from "../images/image-layout.ts";
import { partsOf } from "../images/oci.ts";
import type { MirrorFolder } from "./mirror-folder.ts";

export interface ImageParts {
  /** Holds the digests of indexes and manifests, even of those that the mirror does not have. */
  documents: Set<string>;
  /** Holds the digests of the configs and layers that the manifests in the mirror name. */
  blobs: Set<string>;
}

/** Finds the parts of these images for all platforms. `read` returns null for a missing file. */
export async function imageParts(
  digests: Iterable<string>,
  read: (digest: string) => Promise<Uint8Array | null>,
): Promise<ImageParts> {
  const parts: ImageParts = { documents: new Set(digests), blobs: new Set() };
  // The loop also visits the manifests that it adds.
  for (const digest of parts.documents) {
    const document = await read(digest);
    if (document === null) continue;
    const { manifests, blobs } = partsOf(document, digest);
    for (const manifest of manifests) parts.documents.add(manifest);
    for (const blob of blobs) parts.blobs.add(blob);
  }
  return parts;
}

/**
 * Images are published before their version, so a younger file may belong to a version that is
 * still being published.
 */
const YOUNG_MS = 86_400_000;

export function isUnusedImageFile(
  { path, writtenAt }: ImageFile,
  { documents, blobs }: ImageParts,
  now: number,
): boolean {
  // The name of a delta begins with the digest of the layer that it produces.
  const digest = `sha256:${/^images\/(?:blobs\/sha256|deltas)\/(\w+)/.exec(path)?.[1]}`;
  return !documents.has(digest) && !blobs.has(digest) && now - Date.parse(writtenAt) > YOUNG_MS;
}

/** Reads an index or manifest. Returns null if it is missing or damaged. */
export async function readImageDocument(mirror: MirrorFolder, digest: string): Promise<Uint8Array | null> {
  const bytes = await mirror.read(imagePath.blob(digest));
  return bytes !== null && `sha256:${sha256Hex(bytes)}` === digest ? bytes : null;
}
