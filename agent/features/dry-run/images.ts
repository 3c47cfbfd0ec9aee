import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { type KubeObject, objectAt, objectsAt } from "../../../shared/kubernetes/kube-object.ts";

/** This space stays free for the agent's database and the logs of the workloads. */
const RESERVED_BYTES = 64 * 1024 * 1024;

/**
 * Returns the digests of the images that every node reports. A kubelet reports only its 50 largest
 * images, so other images may be present as well.
 */
export function presentImages(images: BundleManifest["images"], nodes: readonly KubeObject[]): ReadonlySet<string> {
  const digestsByNode = nodes.map((node) => {
    const names = objectsAt(objectAt(node, "status"), "images").flatMap((image) =>
      Array.isArray(image["names"]) ? image["names"].map(String) : [],
    );
    return new Set(names.map((name) => name.slice(name.indexOf("@") + 1)));
  });
  const digests = nodes.length === 0 ? [] : images.map(({ digest }) => digest);
  return new Set(digests.filter((digest) => digestsByNode.every((present) => present.has(digest))));
}

/** Returns null if there is enough disk space. `free` is in bytes, and is null if it is unknown. */
export function missingDiskSpace(
  images: BundleManifest["images"],
  present: ReadonlySet<string>,
  free: number | null,
): string | null {
  const sizes = new Map(images.map(({ digest, size = 0 }) => [digest, present.has(digest) ? 0 : size]));
  const needed = RESERVED_BYTES + [...sizes.values()].reduce((sum, size) => sum + size, 0);
  if (free === null || free >= needed) return null;
  return `not enough disk space: ${megabytes(free)} MB are free, the images need up to ${megabytes(needed)} MB`;
}

function megabytes(bytes: number): number {
  return Math.round(bytes / 1_000_000);
}
