import { AppError } from "../errors.ts";
import { formatRef, type KubeObject, objectAt, objectsAt, refOf } from "../kubernetes/kube-object.ts";
import { containersOf, type PodTemplate, podTemplatesOf } from "./pod-template.ts";

const PINNED_IMAGE = /^[^\s@]+@(sha256:[0-9a-f]{64})$/;

/** Returns all images that an object runs or mounts, with their JSON pointers. */
export function imagesOf(object: KubeObject): { path: string; image: string }[] {
  return podTemplatesOf(object).flatMap(imagesIn);
}

export function imagesIn(template: PodTemplate): { path: string; image: string }[] {
  const containers = containersOf(template.spec).flatMap(({ path, container }) =>
    typeof container["image"] === "string"
      ? [{ path: `${template.path}${path}/image`, image: container["image"] }]
      : [],
  );
  const volumes = objectsAt(template.spec, "volumes").flatMap((volume, index) => {
    const reference = objectAt(volume, "image")["reference"];
    return typeof reference === "string"
      ? [{ path: `${template.path}/volumes/${index}/image/reference`, image: reference }]
      : [];
  });
  return [...containers, ...volumes];
}

/** Returns null if the image has no digest. */
export function pinnedDigest(image: string): string | null {
  return PINNED_IMAGE.exec(image)?.[1] ?? null;
}

/**
 * Yields an `image` error for each image that has no digest, or whose digest the bundle does not
 * list. `listedDigests` is null during the build, when there is no list yet.
 */
export function* imageRefusals(
  object: KubeObject,
  listedDigests: ReadonlySet<string> | null,
  path: string,
): Generator<AppError> {
  for (const { path: at, image } of imagesOf(object)) {
    const digest = pinnedDigest(image);
    const where = `files/${path} ${formatRef(refOf(object))} ${at}`;
    if (digest === null) {
      yield new AppError("image", `image ${image} is not pinned by digest`, {
        where,
        fix: "write it as name:tag@sha256:...",
      });
    } else if (listedDigests?.has(digest) === false)
      yield new AppError("image", `image ${image} is not in the bundle's list of images`, { where });
  }
}
