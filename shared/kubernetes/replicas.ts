import { groupKindOf, type KubeObject, type ObjectRef, objectAt, refOf } from "./kube-object.ts";
import { type FieldPath, fieldsAt, managedFieldsEntries } from "./managed-fields.ts";

export const REPLICAS: FieldPath = ["f:spec", "f:replicas"];

/**
 * A Scale object omits a zero, so the API server treats scaling to zero as removing the field,
 * which then has no manager. A zero that was set in any other way would have a manager.
 */
export function isScaledToZero(object: KubeObject): boolean {
  if (objectAt(object, "spec")["replicas"] !== 0) return false;
  const entries = managedFieldsEntries(object);
  return entries.length > 0 && entries.every(({ fields }) => fieldsAt(fields, REPLICAS) === undefined);
}

/** Whether a client of `/scale` has set the number of replicas. */
export function isScaled(object: KubeObject): boolean {
  return managedFieldsEntries(object).some(({ subresource }) => subresource === "scale") || isScaledToZero(object);
}

/** Returns the workload that a HorizontalPodAutoscaler scales, or undefined for other kinds. */
export function scaleTargetOf(object: KubeObject): ObjectRef | undefined {
  if (groupKindOf(object) !== "HorizontalPodAutoscaler.autoscaling") return undefined;
  const { apiVersion = "apps/v1", kind, name } = objectAt(objectAt(object, "spec"), "scaleTargetRef");
  return { apiVersion: String(apiVersion), kind: String(kind), namespace: refOf(object).namespace, name: String(name) };
}
