import { groupKindOf, type Json, type KubeObject, objectAt, objectsAt } from "../../shared/kubernetes/kube-object.ts";
import type { FieldPath } from "../../shared/kubernetes/managed-fields.ts";

/** The list of versions that the API server accepts, and why it differs from the bundle's. */
interface KeptVersions {
  path: FieldPath;
  value: Json;
  message: string;
}

/**
 * A CRD must keep each API version in which objects may be stored. Returns null if `desired` has
 * all of these versions.
 */
export function storedVersions(desired: KubeObject, live: KubeObject): KeptVersions | null {
  if (groupKindOf(desired) !== "CustomResourceDefinition.apiextensions.k8s.io") return null;
  const stored = objectAt(live, "status")["storedVersions"];
  const wanted = objectsAt(objectAt(desired, "spec"), "versions");
  const kept = objectsAt(objectAt(live, "spec"), "versions").filter(
    ({ name = "" }) => Array.isArray(stored) && stored.includes(name) && !wanted.some((each) => each["name"] === name),
  );
  if (kept.length === 0) return null;
  const names = kept.map(({ name }) => name).join(", ");
  return {
    path: ["f:spec", "f:versions"],
    value: [...wanted, ...kept.map((version) => ({ ...version, storage: false }))],
    message: `API version ${names} stays in the definition, because objects may be stored in it (status.storedVersions)`,
  };
}
