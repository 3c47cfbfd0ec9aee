import { imageDigest } from "../contract/documents/schema-types.ts";
import { AppError } from "../errors.ts";
import type { Descriptor } from "./oci.ts";

/**
 * The paths of image files in a mirror. These files never change, and no index lists them. A site
 * computes the name of a delta from the layers that it has, and requests that name.
 */
export const imagePath = {
  /** An index, manifest, config or layer, with the same bytes as in the registry. */
  blob: (digest: string): string => `images/blobs/sha256/${hexOf(digest)}`,
  /** Both arguments are layer digests, as they appear in the images' manifests. */
  delta: (layer: string, from: string): string => `images/deltas/${hexOf(layer)}-from-${hexOf(from)}`,
};

/** Throws `malformed` for anything but a SHA-256 digest, so the result can be part of a path. */
export function hexOf(digest: string): string {
  if (imageDigest.safeParse(digest).success) return digest.slice("sha256:".length);
  throw new AppError("malformed", `${JSON.stringify(digest)} is not the digest of a part of an image`);
}

/** Returns an image's name without tag and digest. Deltas exist only between images of one name. */
export function repositoryOf(image: string): string {
  return image.replace(/@.*$/, "").replace(/:[^:/]*$/, "");
}

/** For a smaller layer, the request for a delta would cost more than the delta saves. */
const SMALL_LAYER_BYTES = 4096;

/**
 * Chooses the layer of an older image on which a delta to `layer` is based. Among the layers that
 * the new image dropped, it is the closest in size. The publisher and the site must make the same
 * choice.
 */
export function deltaBase<T extends Descriptor>(
  layer: Descriptor,
  newLayers: readonly Descriptor[],
  oldLayers: readonly T[],
): T | undefined {
  if (layer.size < SMALL_LAYER_BYTES) return undefined;
  const distance = ({ size }: Descriptor): number => Math.abs(size - layer.size);
  const replaced = oldLayers.filter(({ digest }) => !newLayers.some((kept) => kept.digest === digest));
  return replaced.toSorted((a, b) => distance(a) - distance(b))[0];
}
