import {
  groupKindOf,
  isJsonObject,
  type Json,
  type KubeObject,
  objectAt,
} from "../../shared/kubernetes/kube-object.ts";
import {
  type FieldPath,
  type FieldSet,
  fieldKeyOf,
  fieldPathOf,
  fieldsAt,
  formatFieldPath,
  isLeaf,
  isOurApply,
  type ManagedFieldsEntry,
  managedFieldsEntries,
  type ObjectPath,
} from "../../shared/kubernetes/managed-fields.ts";
import { type ManualFields, manualEdits } from "../../shared/kubernetes/manual-edits.ts";
import { isScaledToZero, REPLICAS } from "../../shared/kubernetes/replicas.ts";
import { largerPvcSize, PVC_SIZE } from "./pvc-size.ts";
import { isSameValue } from "./same-value.ts";

/**
 * One difference between a live object and the desired object. It never contains a value, because
 * values may be secret.
 */
export interface FieldDifference {
  /** A path such as `.spec.replicas`. It is empty for the whole object. */
  field: string;
  how: "changed" | "removed" | "reordered" | "added" | "shared";
  /**
   * The manager that owns the field now, or null if that is unknown. Kubernetes does not record who
   * removed a field.
   */
  by: string | null;
  /**
   * This is set if the difference is not drift. That applies to replicas or a node port that the
   * bundle leaves to others, to an enlarged volume, and to an equal value in another notation.
   */
  accepted?: "number" | "size" | "notation";
}

/** A field that the agent applied and no longer owns. */
export interface LostField {
  objectPath: ObjectPath;
  /** If the live object has no such list item, the key of the item in this path is a guess. */
  fieldPath: FieldPath;
}

/**
 * Compares a live object with `desired`, which the agent applied last. Values are compared only if
 * all fields have the expected owners. Owners are the better evidence, because the server rewrites
 * values and their order, and a client that edits a field also becomes its owner.
 */
export function findDifferences(
  desired: KubeObject,
  live: KubeObject | null,
  ignored: readonly ObjectPath[],
): FieldDifference[] {
  if (live === null) return [{ field: "", how: "removed", by: null }];
  const entries = managedFieldsEntries(live);
  const ours = entries.find(isOurApply);
  if (ours === undefined) return [{ field: "", how: "changed", by: latest(entries)?.manager ?? null }];
  const others = entries.filter((entry) => !isOurApply(entry));
  const lostFields = findLostFields(desired, ours.fields, ignored).flatMap((lost) =>
    lostParts(lost, desired, live, others),
  );
  const reported = [...ignored, ...lostFields.map(({ objectPath }) => objectPath)];
  const byOwner = [
    ...lostFields.map((lost): FieldDifference => {
      const difference = describeLost(lost, live, others);
      const values = [desiredValueAt(desired, lost.objectPath), valueAt(live, lost.fieldPath)] as const;
      return isSameValue(desired, difference.field, ...values) ? { ...difference, accepted: "notation" } : difference;
    }),
    ...manualEdits(live, reported).flatMap((manual) => manualDifferences(manual, ours.fields)),
  ];
  const found = byOwner.length > 0 ? byOwner : valueDifferences(ownableContent(desired), live, ours.fields, []);
  const isLarger = largerPvcSize(desired, live) !== null;
  const isService = groupKindOf(desired) === "Service";
  return found.map((difference) => {
    const { field, how } = difference;
    if (isLarger && field === formatFieldPath(PVC_SIZE)) return { ...difference, accepted: "size" };
    if (field === formatFieldPath(REPLICAS) && isScaledToZero(live)) return { ...difference, accepted: "number" };
    return isService && how === "added" && NODE_PORT.test(field) ? { ...difference, accepted: "number" } : difference;
  });
}

/**
 * If the bundle sets no node port, the server keeps the port that it allocated, so an apply cannot
 * remove the field.
 */
const NODE_PORT = /^\.spec\.(?:ports\[[^\]]*\]\.nodePort|healthCheckNodePort)$/;

export function areAllAccepted(differences: readonly FieldDifference[]): boolean {
  return differences.length > 0 && differences.every(({ accepted }) => accepted !== undefined);
}

/**
 * Returns the fields of `desired` that the agent no longer owns. For a lost map or list, it returns
 * only the topmost field.
 */
export function findLostFields(desired: KubeObject, ours: FieldSet, ignored: readonly ObjectPath[]): LostField[] {
  const ignoredPaths = new Set(ignored.map((path) => JSON.stringify(path)));
  return lostFieldsIn(ownableContent(desired), ours, { objectPath: [], fieldPath: [] }, ignoredPaths);
}

function lostFieldsIn(value: Json, ours: FieldSet, at: LostField, ignored: ReadonlySet<string>): LostField[] {
  if (at.fieldPath.length > 0 && isLeaf(ours)) return [];
  return partsOf(value).flatMap(([step, inner, index]) => {
    const key = fieldKeyOf(ours, step);
    const part = { objectPath: [...at.objectPath, step], fieldPath: [...at.fieldPath, key ?? likelyKey(step, index)] };
    if (key !== undefined) return lostFieldsIn(inner, objectAt(ours, key), part, ignored);
    return hasOwnableValue(inner, part.objectPath, ignored) ? [part] : [];
  });
}

/** The server drops nulls, so no manager owns them. */
function hasOwnableValue(value: Json, path: ObjectPath, ignored: ReadonlySet<string>): boolean {
  if (value === null || ignored.has(JSON.stringify(path))) return false;
  const parts = partsOf(value);
  return parts.length === 0 || parts.some(([step, inner]) => hasOwnableValue(inner, [...path, step], ignored));
}

function partsOf(value: Json): [ObjectPath[number], Json, number][] {
  if (Array.isArray(value)) return value.map((item, index) => [{ item }, item, index]);
  return isJsonObject(value) ? Object.entries(value).map(([name, inner], index) => [name, inner, index]) : [];
}

/**
 * Kubernetes uses these fields as keys of list items. The first of them that an item has is
 * probably its key.
 */
const LIST_KEYS = ["containerPort", "port", "mountPath", "devicePath", "ip", "topologyKey", "name"];

function likelyKey(step: ObjectPath[number], index: number): string {
  if (typeof step === "string") return `f:${step}`;
  const { item } = step;
  const name = isJsonObject(item) ? LIST_KEYS.find((key) => key in item) : undefined;
  return name === undefined || !isJsonObject(item) ? `i:${index}` : `k:${JSON.stringify({ [name]: item[name] })}`;
}

/** Returns the object without the fields that `managedFields` never lists. */
function ownableContent({
  apiVersion: _apiVersion,
  kind: _kind,
  status: _status,
  metadata,
  ...rest
}: KubeObject): Json {
  const { name: _name, namespace: _namespace, ...owned } = metadata;
  return { ...(Object.keys(owned).length > 0 && { metadata: owned }), ...rest };
}

export function withNestedFields(lost: LostField, desired: KubeObject): LostField[] {
  return [lost, ...partsOfLost(lost, desired).flatMap((part) => withNestedFields(part, desired))];
}

function partsOfLost({ objectPath, fieldPath }: LostField, desired: KubeObject): LostField[] {
  return partsOf(desiredValueAt(desired, objectPath) ?? null).map(([step, , index]) => ({
    objectPath: [...objectPath, step],
    fieldPath: [...fieldPath, likelyKey(step, index)],
  }));
}

/** If a lost map still exists in part, each of its members is reported with its own manager. */
function lostParts(
  lost: LostField,
  desired: KubeObject,
  live: KubeObject,
  others: readonly ManagedFieldsEntry[],
): LostField[] {
  const isOwnedWhole = others.some(({ fields }) => {
    const path = fieldPathOf(fields, lost.objectPath);
    return path !== null && isLeaf(fieldsAt(fields, path) ?? {});
  });
  const parts = partsOfLost(lost, desired);
  if (parts.length === 0 || typeof lost.objectPath.at(-1) !== "string") return [lost];
  if (isOwnedWhole || valueAt(live, lost.fieldPath) === undefined) return [lost];
  return parts
    .filter(({ objectPath }) => desiredValueAt(desired, objectPath) !== null)
    .flatMap((part) => lostParts(part, desired, live, others));
}

export function desiredValueAt(object: KubeObject, path: ObjectPath): Json | undefined {
  return path.reduce<Json | undefined>((value, step) => {
    if (typeof step !== "string") return step.item;
    return isJsonObject(value) && Object.hasOwn(value, step) ? value[step] : undefined;
  }, ownableContent(object));
}

function describeLost(
  { objectPath, fieldPath }: LostField,
  live: KubeObject,
  others: readonly ManagedFieldsEntry[],
): FieldDifference {
  const owners = others.flatMap((entry) => {
    const path = fieldPathOf(entry.fields, objectPath);
    return path === null ? [] : [{ ...entry, path }];
  });
  const owner = latest(owners);
  if (owner === undefined) {
    const how = valueAt(live, fieldPath) === undefined ? "removed" : "changed";
    return { field: formatFieldPath(fieldPath), how, by: null };
  }
  return {
    field: formatFieldPath(owner.path.length === fieldPath.length ? owner.path : fieldPath),
    how: "changed",
    by: owner.manager,
    ...(owners.some(({ subresource }) => subresource === "scale") && { accepted: "number" }),
  };
}

function latest<T extends ManagedFieldsEntry>(entries: readonly T[]): T | undefined {
  return entries.reduce<T | undefined>(
    (last, entry) => (last === undefined || entry.time >= last.time ? entry : last),
    undefined,
  );
}

/**
 * Describes fields that somebody set with kubectl or Helm. A field is `shared` if the agent owns it
 * too, and otherwise `added`.
 */
function manualDifferences({ entry, paths }: ManualFields, ours: FieldSet): FieldDifference[] {
  const differences = paths.map((path): FieldDifference => {
    const how = fieldsAt(ours, path) === undefined ? "added" : "shared";
    // An added list item is reported once, not field by field.
    const item = path.findIndex(
      (key, index) => key.startsWith("k:") && fieldsAt(ours, path.slice(0, index + 1)) === undefined,
    );
    return { field: formatFieldPath(item === -1 ? path : path.slice(0, item + 1)), how, by: entry.manager };
  });
  return [...new Map(differences.map((difference) => [difference.field, difference])).values()];
}

/** Compares values, and the order of list items, in the fields that the agent owns. */
function valueDifferences(desired: Json, live: Json | undefined, ours: FieldSet, path: FieldPath): FieldDifference[] {
  const here = { field: formatFieldPath(path), by: null };
  if (live === undefined) return [{ ...here, how: "removed" }];
  if (Array.isArray(desired) && Array.isArray(live)) {
    const keysOf = (items: Json[]) => items.flatMap((item) => fieldKeyOf(ours, { item }) ?? []).join("\n");
    if (keysOf(desired) !== keysOf(live)) return [{ ...here, how: "reordered" }];
  }
  if (isJsonObject(desired) || Array.isArray(desired)) {
    return partsOf(desired).flatMap(([step, inner]) => {
      const key = fieldKeyOf(ours, step);
      if (key === undefined || inner === null) return [];
      return valueDifferences(inner, valueAt(live, [key]), objectAt(ours, key), [...path, key]);
    });
  }
  return desired === live ? [] : [{ ...here, how: "changed" }];
}

export function valueAt(value: Json, path: FieldPath): Json | undefined {
  let found: Json | undefined = value;
  for (const key of path) {
    if (key.startsWith("f:"))
      found = isJsonObject(found) && Object.hasOwn(found, key.slice(2)) ? found[key.slice(2)] : undefined;
    else if (!Array.isArray(found)) return undefined;
    else if (key.startsWith("i:")) found = found[Number(key.slice(2))];
    else found = found.find((item) => fieldKeyOf({ [key]: {} }, { item }) !== undefined);
    if (found === undefined) return undefined;
  }
  return found;
}

const MAX_DESCRIBED = 3;

/**
 * Returns a text such as `.spec.replicas changed by kubectl-edit; .data.a removed by an unknown
 * client; and 2 more`.
 */
export function describeDifferences(differences: readonly FieldDifference[]): string {
  // A difference with a known manager comes first, because the text may be cut off.
  const firstKnown = differences.find(({ by }) => by !== null);
  const ordered = [...new Set([...(firstKnown === undefined ? [] : [firstKnown]), ...differences])];
  const described = ordered
    .slice(0, MAX_DESCRIBED)
    .map(({ field, how, by }) => `${field === "" ? "the object" : field} ${how} by ${by ?? "an unknown client"}`);
  const more = ordered.length > MAX_DESCRIBED ? [`and ${ordered.length - MAX_DESCRIBED} more`] : [];
  return [...described, ...more].join("; ");
}
