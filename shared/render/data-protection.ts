import type { BundleManifest } from "../contract/documents/bundle-manifest.ts";
import { groupKindOf, type KubeObject, type ObjectRef, objectAt, refOf } from "../kubernetes/kube-object.ts";
import { matchesObject } from "../kubernetes/object-selector.ts";

/** A bundle's `prune.allow`, which is the only way to permit the deletion of data. */
export type PruneAllow = NonNullable<BundleManifest["prune"]["allow"]>;

export const VOLUME_CLAIM = { apiVersion: "v1", kind: "PersistentVolumeClaim" } as const;
const PROTECTED = new Set(["Namespace", "PersistentVolumeClaim", "PersistentVolume", "CustomResourceDefinition"]);
const RETENTION = "persistentVolumeClaimRetentionPolicy";

/** Deleting an object of these kinds loses data or deletes other objects. */
export function isProtected({ kind }: ObjectRef): boolean {
  return PROTECTED.has(kind);
}

export function mayDelete(ref: ObjectRef, allow: PruneAllow): boolean {
  return !isProtected(ref) || isSelected(ref, allow);
}

export function isSelected(ref: ObjectRef, allow: PruneAllow): boolean {
  return allow.some((selector) => matchesObject(selector, ref));
}

/**
 * Whether all volume claims of an object may be deleted, whatever their names are. It is not enough
 * to name a namespace, because the claims in it may belong to others. `namespace` is where the
 * claims are.
 */
export function mayDeleteClaimsOf(owner: ObjectRef, allow: PruneAllow, namespace = owner.namespace): boolean {
  const isNamespace = groupKindOf(owner) === "Namespace";
  const anyClaim = { ...VOLUME_CLAIM, namespace: isNamespace ? owner.name : namespace, name: "" };
  if (mayDelete(anyClaim, allow)) return true;
  return !isNamespace && allow.some((selector) => selector.kind !== undefined && matchesObject(selector, owner));
}

/**
 * With the retention policy `Delete`, a rollback to fewer replicas would delete volume claims. The
 * policy is therefore changed to `Retain`, unless `prune.allow` permits the deletion. Returns the
 * same object if nothing changes.
 */
export function withClaimsRetained(object: KubeObject, allow: PruneAllow): KubeObject {
  if (groupKindOf(object) !== "StatefulSet.apps" || mayDeleteClaimsOf(refOf(object), allow)) return object;
  const spec = objectAt(object, "spec");
  if (!Object.values(objectAt(spec, RETENTION)).includes("Delete")) return object;
  return { ...object, spec: { ...spec, [RETENTION]: { whenDeleted: "Retain", whenScaled: "Retain" } } };
}
