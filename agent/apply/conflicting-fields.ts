import { isJsonObject, type Json, type KubeObject } from "../../shared/kubernetes/kube-object.ts";
import {
  type FieldPath,
  type FieldSet,
  fieldKeyOf,
  fieldsAt,
  formatFieldPath,
  isOurApply,
  managedFieldsEntries,
  type ObjectPath,
  withoutPath,
} from "../../shared/kubernetes/managed-fields.ts";
import type { Ownership } from "../kube/kube.ts";
import { desiredValueAt, findLostFields, type LostField, valueAt, withNestedFields } from "./differences.ts";
import { addFieldsAt, entryWithFields, withOurEntry } from "./take-ownership.ts";

export interface ConflictingFields {
  /** The fields that conflict with the bundle's fields, each with the manager that owned it. */
  taken: { field: string; by: string }[];
  /** With this ownership the agent owns these fields, so that the next apply removes them. */
  ownership: Ownership;
}

/**
 * Finds fields that another manager has set in place of the bundle's fields, and that make the
 * server refuse `desired`. Examples are another number for a port, a `valueFrom` in place of a
 * `value`, and another handler for a probe. Only fields that the server's error names in `refused`
 * are taken. Returns null if there are none.
 */
export function conflictingFields(
  live: KubeObject,
  desired: KubeObject,
  ignored: readonly ObjectPath[],
  refused: readonly string[],
): ConflictingFields | null {
  const entries = managedFieldsEntries(live);
  const ours = entries.find(isOurApply);
  let owned = ours?.fields ?? {};
  const lostFields = findLostFields(desired, owned, ignored)
    .flatMap((lost) => withNestedFields(lost, desired))
    // In a takeover all fields count as lost, and a mistake in one must not take the whole `spec`.
    .filter(({ fieldPath }) => ours !== undefined || fieldPath.length > 2);
  const causes = refused.map((field) => field.replaceAll(/\[[^\]]*\]/g, "").split("."));
  const taken: ConflictingFields["taken"] = [];
  const others: ReturnType<typeof entryWithFields> = [];
  for (const entry of entries) {
    if (isOurApply(entry)) continue;
    let { fields } = entry;
    const candidates = entry.subresource === "" ? lostFields : [];
    for (const path of candidates.flatMap((lost) => fieldsInPlaceOf(lost, entry.fields, desired, live))) {
      if (fieldsAt(owned, path) !== undefined || !causes.some((cause) => isNamedBy(cause, path))) continue;
      owned = addFieldsAt(owned, entry.fields, path);
      fields = withoutPath(fields, path);
      taken.push({ field: formatFieldPath(path), by: entry.manager });
    }
    others.push(...(fields === entry.fields ? [entry.raw] : entryWithFields(entry.raw, fields)));
  }
  if (taken.length === 0) return null;
  return { taken, ownership: { managedFields: withOurEntry(others, owned, desired.apiVersion), dropAnnotations: [] } };
}

/** Returns the siblings of the lost field that `desired` does not have. */
function fieldsInPlaceOf(
  { objectPath, fieldPath }: LostField,
  fields: FieldSet,
  desired: KubeObject,
  live: KubeObject,
): FieldPath[] {
  const parent = fieldPath.slice(0, -1);
  const undesired = undesiredFieldsAt(fields, parent, desiredValueAt(desired, objectPath.slice(0, -1)));
  const step = objectPath.at(-1);
  if (typeof step !== "object" || !isJsonObject(step.item)) return undesired;
  // Another list item replaces the bundle's item if both have the same name or node port. A port
  // without a name must be the only port of its Service.
  const { name, nodePort } = step.item;
  return undesired.filter((path) => {
    const item = valueAt(live, path);
    if (!isJsonObject(item)) return false;
    const isOnlyPort = live.kind === "Service" && (name === undefined || item["name"] === undefined);
    return isOnlyPort || item["name"] === name || (nodePort !== undefined && item["nodePort"] === nodePort);
  });
}

function undesiredFieldsAt(fields: FieldSet, path: FieldPath, desired: Json | undefined): FieldPath[] {
  const owned = fieldsAt(fields, path) ?? {};
  const desiredKeys = new Set(
    Array.isArray(desired)
      ? desired.map((item) => fieldKeyOf(owned, { item }))
      : Object.keys(isJsonObject(desired) ? desired : {}).map((name) => `f:${name}`),
  );
  return Object.keys(owned)
    .filter((key) => key !== "." && !desiredKeys.has(key))
    .map((key) => [...path, key]);
}

/** The server names only one of two conflicting fields, so a cause with the same parent matches. */
function isNamedBy(cause: readonly string[], path: FieldPath): boolean {
  const parent = path.slice(0, -1).flatMap((key) => (key.startsWith("f:") ? [key.slice(2)] : []));
  return cause.length <= parent.length + 1 && parent.every((name, index) => cause[index] === name);
}
