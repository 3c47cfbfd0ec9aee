import type { BundleManifest } from "../contract/documents/bundle-manifest.ts";
import { parseJsonPointer } from "../contract/documents/validate.ts";
import {
  groupKindOf,
  isJsonObject,
  type Json,
  type KubeObject,
  type ObjectRef,
  objectAt,
} from "../kubernetes/kube-object.ts";
import type { ObjectPath } from "../kubernetes/managed-fields.ts";
import { matchesObject } from "../kubernetes/object-selector.ts";
import { isPlaceholder } from "./ca-placeholders.ts";

/** Fields whose changes are not drift. */
export interface IgnoredFields {
  /** Fields that others may own, by a rule of the bundle or because Kubernetes writes them. */
  ignored: readonly ObjectPath[];
  /** Maps and lists that were sent empty. Others may fill them, but not remove them. */
  empty: readonly ObjectPath[];
  /** Images that stay without their digest while the cluster has the same name and tag. */
  digests?: readonly ObjectPath[];
}

export const NOTHING_IGNORED: IgnoredFields = { ignored: [], empty: [] };

/** Returns `NOTHING_IGNORED` if every field of the object counts for drift. */
export function ignoredFieldsOf(
  object: KubeObject,
  ref: ObjectRef,
  rules: BundleManifest["drift"]["ignore"],
): IgnoredFields {
  const pathsWith = (only: "digest" | undefined): ObjectPath[] =>
    (rules ?? [])
      .flatMap((rule) => (rule.only === only && matchesObject(rule, ref) ? rule.paths : []))
      .map((pointer) => objectPathOf(object, pointer));
  const ignored = [...pathsWith(undefined), ...controllerOwnedPaths(object, ref)];
  const [empty, digests] = [emptyPaths(object), pathsWith("digest")];
  if (digests.length > 0) return { ignored, empty, digests };
  return ignored.length === 0 && empty.length === 0 ? NOTHING_IGNORED : { ignored, empty };
}

/**
 * The control plane overwrites the rules of an aggregated ClusterRole, and controllers fill in the
 * empty certificates and keys of a Secret.
 */
function controllerOwnedPaths(object: KubeObject, ref: ObjectRef): ObjectPath[] {
  if (groupKindOf(ref) === "Secret") {
    const data = objectAt(object, "data");
    const keys = Object.keys(data).filter((key) => /\.(?:crt|cert|key|pem)$/.test(key) && isPlaceholder(data[key]));
    // The order is part of the object's hash.
    return keys.toSorted().map((key) => ["data", key]);
  }
  const isAggregated =
    groupKindOf(ref) === "ClusterRole.rbac.authorization.k8s.io" && isJsonObject(object["aggregationRule"]);
  return isAggregated && "rules" in object ? [["rules"]] : [];
}

/**
 * Resolves a JSON pointer in a rendered object. An index becomes the item itself, which may have
 * another index in the cluster.
 */
function objectPathOf(object: KubeObject, pointer: string): ObjectPath {
  const path: (string | { item: Json })[] = [];
  let value: Json | undefined = object;
  for (const name of parseJsonPointer(pointer)) {
    if (Array.isArray(value)) {
      value = value[Number(name)];
      path.push({ item: value ?? null });
    } else {
      path.push(name);
      value = isJsonObject(value) && Object.hasOwn(value, name) ? value[name] : undefined;
    }
  }
  return path;
}

function emptyPaths(value: Json): ObjectPath[] {
  if (Array.isArray(value)) return value.flatMap((item) => emptyPaths(item).map((path) => [{ item }, ...path]));
  if (!isJsonObject(value)) return [];
  return Object.entries(value).flatMap(([name, inner]): ObjectPath[] => {
    if (isEmpty(inner)) return [[name]];
    return emptyPaths(inner).map((path) => [name, ...path]);
  });
}

/** The server drops a null, and may drop an empty map or list. */
export function isEmpty(value: Json): boolean {
  if (value === null) return true;
  return Array.isArray(value) ? value.length === 0 : isJsonObject(value) && Object.keys(value).length === 0;
}
