import { parseImageReference } from "./registry-client.ts";

/** `name:tag@sha256:...` in its parts. Those that are missing are empty. */
export function splitImage(image: string): { name: string; tag: string; digest: string } {
  const [, name = image, tag = "", digest = ""] = /^([^@]+?)(?::([^:/@]+))?(?:@(.+))?$/.exec(image) ?? [];
  return { name, tag, digest };
}

/** Tags and digests do not count, and `nginx` is `docker.io/library/nginx`. */
export function isSameRepository(a: string, b: string): boolean {
  const [first, second] = [a, b].map((image) => parseImageReference(splitImage(image).name));
  return first != null && first.host === second?.host && first.repository === second.repository;
}
