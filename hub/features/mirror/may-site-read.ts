import { matchesAnyPattern } from "../../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";

/** Only someone who has read a manifest knows the hashes of its files and images. */
const FOR_EVERY_SITE: readonly RegExp[] = [
  /^(?:index|head|root\/\d+)\.zst$/,
  /^blobs\/[0-9a-f]{64}\.zst$/,
  /^images\/blobs\/sha256\/[0-9a-f]{64}$/,
  /^images\/deltas\/[0-9a-f]{64}-from-[0-9a-f]{64}$/,
];
/** Matches a bundle's list of versions, and the files of one version. */
const OF_BUNDLE = /^bundles\/([a-z0-9-]+)(?:\/\w[\w.+-]*\/[\w-]+)?\.zst$/;

/**
 * Decides which files of the hub's mirror a site's login may read, over HTTPS and over MQTT. `path`
 * must be decoded. No allowed path has a segment such as `..`, so it needs no normalising.
 */
export function maySiteRead(record: Pick<SiteRecord, "id" | "bundles"> | undefined, path: string): boolean {
  if (record === undefined) return false;
  if (path === `sites/${record.id}.zst` || FOR_EVERY_SITE.some((pattern) => pattern.test(path))) return true;
  const bundle = OF_BUNDLE.exec(path)?.[1];
  return bundle !== undefined && matchesAnyPattern(record.bundles, bundle);
}
