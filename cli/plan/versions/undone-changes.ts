/** This file says from content which changes a new version takes back. */

import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { changedFields, keptChanges } from "../../../shared/promotion/stopped-changes.ts";
import type { BundleVersion } from "../../inspect/diff-bundles.ts";

/** These keys of a manifest follow from its objects, or from its place in the history. */
const DERIVED = new Set(["version", "seq", "prev", "createdAt", "source", "floor", "from", "files", "images"]);

/**
 * Returns true if `next` gives something that `changed` has changed its value in `base` back. A Job
 * does not count, because each version may bring its own.
 */
export function takesBack(next: BundleVersion, changed: BundleVersion, base: BundleVersion): boolean {
  return keptChanges(next, { good: changed, stopped: base }).some((change) => !change.startsWith("batch/v1 Job "));
}

/**
 * Returns true if `next` differs from `present` only as the `later` versions do. What has led to
 * `next` has then undone nothing that `present` has, and has added nothing.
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
