import { stringifySorted } from "../contract/documents/canonical-json.ts";
import { FIELD_MANAGER, isJsonObject, type Json, type JsonObject, type KubeObject } from "./kube-object.ts";

/**
 * The owners of an object's fields, as the API server records them in `metadata.managedFields`. A
 * field set is a FieldsV1 (structured-merge-diff `fieldpath`). Its keys start with `f:` for a
 * member, `k:` for a list item by its keys, `v:` for an item by its value, `i:` for an item by its
 * index; `.` is the value itself. An empty set owns the whole value.
 */
export type FieldSet = JsonObject;

/** The keys that lead through nested sets, such as `["f:spec", "f:ports", 'k:{"port":80}']`. */
export type FieldPath = readonly string[];

export interface ManagedFieldsEntry {
  manager: string;
  operation: string;
  subresource: string;
  /** When the entry last gained or lost fields, in RFC 3339 format. */
  time: string;
  fields: FieldSet;
  /** The entry as the server returned it. */
  raw: JsonObject;
}

/**
 * Returns the fields that a manager owns through server-side apply, or null if it has no such
 * entry.
 */
export function appliedFields(object: KubeObject, manager: string): FieldSet | null {
  const entry = managedFieldsEntries(object).find((entry) => entry.manager === manager && isApply(entry));
  return entry === undefined || !isJsonObject(entry.raw["fieldsV1"]) ? null : entry.fields;
}

export function managedFieldsEntries(object: KubeObject): ManagedFieldsEntry[] {
  const entries = object.metadata["managedFields"];
  return (Array.isArray(entries) ? entries.filter(isJsonObject) : []).map((raw) => ({
    manager: text(raw["manager"]),
    operation: text(raw["operation"]),
    subresource: text(raw["subresource"]),
    time: text(raw["time"]),
    fields: isJsonObject(raw["fieldsV1"]) ? raw["fieldsV1"] : {},
    raw,
  }));
}

/** Whether this is the entry of the agent's server-side apply. */
export function isOurApply(entry: ManagedFieldsEntry): boolean {
  return entry.manager === FIELD_MANAGER && isApply(entry);
}

function isApply({ operation, subresource }: ManagedFieldsEntry): boolean {
  return operation === "Apply" && subresource === "";
}

/** A path into an object. A step is the name of a member, or a list item as it was sent. */
export type ObjectPath = readonly (string | { item: Json })[];

/** Returns the key in `fields` for one step of a path, or undefined if that step is not owned. */
export function fieldKeyOf(fields: FieldSet, step: ObjectPath[number]): string | undefined {
  if (typeof step === "string") return Object.hasOwn(fields, `f:${step}`) ? `f:${step}` : undefined;
  return Object.keys(fields).find((key) => matchesSentItem(key, step.item));
}

/** The server fills in keys that were not sent, such as the protocol of a port. */
function matchesSentItem(key: string, item: Json): boolean {
  if (key.startsWith("v:")) return stringifySorted(JSON.parse(key.slice(2)) as Json) === stringifySorted(item);
  if (!key.startsWith("k:") || !isJsonObject(item)) return false;
  const keys = Object.entries(JSON.parse(key.slice(2)) as JsonObject);
  return keys.some(([name]) => name in item) && keys.every(([name, value]) => (item[name] ?? value) === value);
}

/** Whether the set owns a whole value, or nothing but the value itself. */
export function isLeaf(fields: FieldSet): boolean {
  return Object.keys(fields).every((key) => key === ".");
}

/** Returns the field set at a path, or undefined if nothing is owned there. */
export function fieldsAt(fields: FieldSet, path: FieldPath): FieldSet | undefined {
  let set: FieldSet | undefined = fields;
  for (const key of path) {
    const next: Json | undefined = set !== undefined && Object.hasOwn(set, key) ? set[key] : undefined;
    set = isJsonObject(next) ? next : undefined;
  }
  return set;
}

export function union(a: FieldSet, b: FieldSet): FieldSet {
  const [emptyA, emptyB] = [Object.keys(a).length === 0, Object.keys(b).length === 0];
  // If one set owns the whole value and the other owns parts of it, the union owns the value itself
  // and those parts.
  if (emptyA !== emptyB) return { ".": {}, ...(emptyA ? b : a) };
  const merged: FieldSet = { ...a };
  for (const [key, value] of Object.entries(b)) {
    const current = Object.hasOwn(a, key) ? a[key] : undefined;
    merged[key] = isJsonObject(current) && isJsonObject(value) ? union(current, value) : value;
  }
  return merged;
}

/** Returns the set that owns `fields` at `path` and nothing else. */
export function nestFields(path: FieldPath, fields: FieldSet): FieldSet {
  return path.reduceRight<FieldSet>((inner, key) => ({ [key]: inner }), fields);
}

/** Removes a path with all fields below it, and the parents that owned nothing else. */
export function withoutPath(fields: FieldSet, [key, ...rest]: FieldPath): FieldSet {
  if (key === undefined) return {};
  const current = Object.hasOwn(fields, key) ? fields[key] : undefined;
  if (!isJsonObject(current)) return fields;
  const { [key]: _, ...others } = fields;
  const remaining = rest.length === 0 ? {} : withoutPath(current, rest);
  return Object.keys(remaining).length === 0 && (rest.length === 0 || Object.keys(current).length > 0)
    ? others
    : { ...others, [key]: remaining };
}

/**
 * Removes these paths. A value that is only owned as a whole, such as a list without keys, is
 * removed as a whole.
 */
export function withoutPaths(fields: FieldSet, objectPaths: readonly ObjectPath[]): FieldSet {
  return objectPaths.reduce((remaining, objectPath) => {
    const path = fieldPathOf(remaining, objectPath);
    return path === null ? remaining : withoutPath(remaining, path);
  }, fields);
}

/**
 * Converts an object path to a path in a field set. The result ends early at a value that is only
 * owned as a whole. Returns null if nothing is owned at the path.
 */
export function fieldPathOf(fields: FieldSet, objectPath: ObjectPath): FieldPath | null {
  const path: string[] = [];
  let at = fields;
  for (const step of objectPath) {
    if (path.length > 0 && isLeaf(at)) return path;
    const key = fieldKeyOf(at, step);
    if (key === undefined) return null;
    path.push(key);
    at = isJsonObject(at[key]) ? at[key] : {};
  }
  return path;
}

export function leafPaths(fields: FieldSet): FieldPath[] {
  return Object.entries(fields).flatMap(([key, inner]) => {
    if (key === ".") return [];
    if (!isJsonObject(inner) || isLeaf(inner)) return [[key]];
    return leafPaths(inner).map((path) => [key, ...path]);
  });
}

/**
 * Formats a path as Kubernetes does, such as `.spec.containers[name="till"].image`. Items of a set
 * appear as `[]`, because their value may be secret.
 */
export function formatFieldPath(path: FieldPath): string {
  return path
    .map((key) => {
      if (!key.startsWith("k:")) return key.startsWith("f:") ? `.${key.slice(2)}` : "[]";
      const keys = Object.entries(JSON.parse(key.slice(2)) as JsonObject);
      return `[${keys.map(([name, value]) => `${name}=${JSON.stringify(value)}`).join(",")}]`;
    })
    .join("");
}

function text(value: Json | undefined): string {
  return typeof value === "string" ? value : "";
}

/** Returns the parts of a value that a field set owns. */
export function projectFields(value: Json, fields: FieldSet): Json {
  const entries = Object.entries(fields).filter(([key]) => key !== ".");
  if (entries.length === 0) return value;
  if (Array.isArray(value)) {
    // The order of the live list is kept, because it can matter.
    return value.flatMap((item, index) => {
      const itemEntry = entries.find(([key]) => matchesLiveItem(key, item, index));
      return itemEntry === undefined ? [] : [isJsonObject(itemEntry[1]) ? projectFields(item, itemEntry[1]) : item];
    });
  }
  if (!isJsonObject(value)) return value;
  // Only own members are read, because a key may be called `constructor` or `__proto__`.
  return Object.fromEntries(
    entries.flatMap(([key, below]): [string, Json][] => {
      const name = key.slice(2);
      const member = key.startsWith("f:") && Object.hasOwn(value, name) ? value[name] : undefined;
      return member === undefined || !isJsonObject(below) ? [] : [[name, projectFields(member, below)]];
    }),
  );
}

/** Whether a key of a field set (`k:`, `v:` or `i:`) stands for this item of a live list. */
export function matchesLiveItem(key: string, item: Json, index: number): boolean {
  if (key.startsWith("i:")) return Number(key.slice(2)) === index;
  if (key.startsWith("v:")) return stringifySorted(JSON.parse(key.slice(2))) === stringifySorted(item);
  if (!key.startsWith("k:") || !isJsonObject(item)) return false;
  const keys: unknown = JSON.parse(key.slice(2));
  return (
    typeof keys === "object" &&
    keys !== null &&
    Object.entries(keys).every(([name, expected]) => item[name] === expected)
  );
}
