import { parseImageReference } from "./registry-client.ts";

/** Splits `name:tag@sha256:...` into its parts. Missing parts are empty. */
export function splitImage(image: string): { name: string; tag: string; digest: string } {
  const [, name = image, tag = "", digest = ""] = /^([^@]+?)(?::([^:/@]+))?(?:@(.+))?$/.exec(image) ?? [];
  return { name, tag, digest };
}

/** Tags and digests are ignored, and `nginx` equals `docker.io/library/nginx`. */
export function isSameRepository(a: string, b: string): boolean {
  const [first, second] = [a, b].map((image) => parseImageReference(splitImage(image).name));
  return first != null && first.host === second?.host && first.repository === second.repository;
}
