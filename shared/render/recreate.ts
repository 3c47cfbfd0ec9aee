import type { BundleManifest } from "../contract/documents/bundle-manifest.ts";
import type { ObjectRef } from "../kubernetes/kube-object.ts";
import { matchesObject } from "../kubernetes/object-selector.ts";
import { isProtected } from "./data-protection.ts";

/**
 * Whether the object may be deleted and created again to change an immutable field. If that could
 * lose data, the rule must name the object's kind.
 */
export function mayRecreate(rules: BundleManifest["recreate"], ref: ObjectRef): boolean {
  const hasData = isProtected(ref) || ref.kind === "StatefulSet";
  return (rules ?? []).some((rule) => matchesObject(rule, ref) && (rule.kind !== undefined || !hasData));
}
