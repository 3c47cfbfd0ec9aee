import { groupKindOf, type JsonObject, type KubeObject, objectAt } from "../../shared/kubernetes/kube-object.ts";
import type { FieldPath } from "../../shared/kubernetes/managed-fields.ts";
import { parseQuantity } from "../../shared/kubernetes/quantity.ts";

export const PVC_SIZE: FieldPath = ["f:spec", "f:resources", "f:requests", "f:storage"];

/**
 * Returns the live size of a PersistentVolumeClaim if somebody has enlarged it, and otherwise null.
 * The API server refuses to shrink a volume.
 */
export function largerPvcSize(desired: KubeObject, live: KubeObject): string | null {
  if (groupKindOf(desired) !== "PersistentVolumeClaim") return null;
  const liveSize = sizeOf(live);
  return typeof liveSize === "string" && parseQuantity(liveSize) > parseQuantity(sizeOf(desired)) ? liveSize : null;
}

function sizeOf(claim: KubeObject): JsonObject[string] | undefined {
  return objectAt(objectAt(objectAt(claim, "spec"), "resources"), "requests")["storage"];
}
