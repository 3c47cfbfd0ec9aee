/** Few Git hosts say in a revert which commit it undoes, so this file compares content. */

import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { changedFields } from "../../shared/promotion/stopped-changes.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";

/** These keys of a manifest follow from its objects, or from its place in the history. */
const DERIVED = new Set(["version", "seq", "prev", "createdAt", "source", "floor", "from", "files", "images"]);

/**
 * Returns true if `next` differs from `present` only as the `later` versions do. A revert that has
 * led to `next` has then undone nothing that `present` has.
 */
export function keepsAllOf(present: BundleVersion, later: readonly BundleVersion[], next: BundleVersion): boolean {
  const known = later.map((each) => changedFields(present, each));
  for (const [field, value] of changedFields(present, next))
    if (known.every((fields) => fields.get(field) !== value)) return false;
  const [settings, others] = [settingsOf(next), [present, ...later].map(settingsOf)];
  const keys = new Set([settings, ...others].flatMap((each) => [...each.keys()]));
  return [...keys].every((key) => others.some((each) => equalJson(each.get(key) ?? null, settings.get(key) ?? null)));
}

function settingsOf({ manifest }: BundleVersion): Map<string, unknown> {
  const patches = manifest.files.filter(({ path }) => manifest.overlays?.some(({ patch }) => patch === path));
  return new Map([
    ...Object.entries(manifest).filter(([key]) => !DERIVED.has(key)),
    ["patches", patches.map(({ sha256 }) => sha256)],
  ]);
}
