import {
  compareVersionOrder,
  matchesAnyPattern,
  type VersionOrder,
} from "../../shared/contract/documents/schema-types.ts";
import { freshness } from "../../shared/verify/fleet-head.ts";
import type { Refusal, StoredVersion } from "../store/store.ts";
import { wasTransferredIntact } from "./record-refusal.ts";
import type { Trust } from "./trust.ts";

/**
 * Returns the time in ms since which the sources may be withholding newer versions from this site,
 * or null if nothing indicates that. A refused version does not count as withheld, unless the
 * source failed to deliver all of its signed bytes.
 */
export function staleSince(
  { root, record, head }: Trust,
  { versions, refusals }: { versions: readonly StoredVersion[]; refusals: readonly Refusal[] },
  time: { now: number; synced: boolean },
): number | null {
  if (root === null || record === null) return null;
  const bundles = Object.keys(head?.newest ?? {}).filter((bundle) => matchesAnyPattern(record.bundles, bundle));
  const newest = new Map<string, VersionOrder | null>(bundles.map((bundle) => [bundle, null]));
  for (const { bundle, pair } of [...versions, ...refusals.filter(wasTransferredIntact)]) {
    const highest = newest.get(bundle);
    if (pair === null || highest === undefined) continue;
    if (highest === null || compareVersionOrder(pair, highest) > 0) newest.set(bundle, pair);
  }
  const result = freshness(head, root, time.now, time.synced, { root: root.document.number, newest });
  return typeof result === "string" ? null : result.withheldSince;
}
