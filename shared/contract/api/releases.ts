/** This file says which releases of `skerry` and of the hub work together. */

import { parseSemver } from "../../semver.ts";

/** Each answer of the API has the hub's version in this header. */
export const VERSION_HEADER = "skerry-version";

/** An older `skerry` needs fields that the answers no longer have. */
export const OLDEST_SKERRY = "0.13.0";

/** Compares only the major and the minor number, because a patch does not change the API. */
export function isOlderRelease(version: string, than: string): boolean {
  const own = parseSemver(version);
  const other = parseSemver(than);
  if (own === null || other === null) return false;
  return own.major === other.major ? own.minor < other.minor : own.major < other.major;
}
