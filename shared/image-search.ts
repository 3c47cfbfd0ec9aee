/** Matches `NAME[:TAG][@DIGEST]`. The port of a registry is part of the name. */
export const IMAGE_PATTERN = /^((?:[\w.-]+:\d+\/)?[\w./-]+)(?::([\w.-]+))?(?:@(sha256:[0-9a-f]+))?$/;

/**
 * Whether a search matches an image. The search may omit the first parts of the name: `till`
 * matches `registry.example.com/shop/till`. The tag and the digest are compared only if the search
 * includes them.
 */
export function findsImage(search: string, image: string): boolean {
  const [, wantedName, wantedTag, wantedDigest = ""] = IMAGE_PATTERN.exec(search.toLowerCase()) ?? [];
  const [, name, tag, digest = ""] = IMAGE_PATTERN.exec(image.toLowerCase()) ?? [];
  if (wantedName === undefined || name === undefined) return false;
  const isNamed = `/${fullName(name)}`.endsWith(`/${wantedName}`) || fullName(name) === fullName(wantedName);
  return isNamed && (wantedTag ?? tag) === tag && digest.startsWith(wantedDigest);
}

/** Expands Docker's short names: `nginx` becomes `docker.io/library/nginx`. */
function fullName(name: string): string {
  const path = name.replace(/^(?:index\.|registry-1\.)?docker\.io\//, "");
  if (/^(?:[^/]*[.:][^/]*|localhost)\//.test(path)) return path;
  return path.includes("/") ? `docker.io/${path}` : `docker.io/library/${path}`;
}

/** Returns the digests of the versions that have a matching image. `images` is keyed by digest. */
export function versionsWithImage(search: string, images: Readonly<Record<string, readonly string[]>>): Set<string> {
  const found = Object.entries(images).filter(([, list]) => list.some((image) => findsImage(search, image)));
  return new Set(found.map(([digest]) => digest));
}
