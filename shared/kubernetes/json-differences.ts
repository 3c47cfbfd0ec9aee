import { isJsonObject, type Json, type JsonObject } from "./kube-object.ts";

/** `before` or `after` is undefined if that side lacks the key or the list entry. */
export interface Difference {
  path: readonly PropertyKey[];
  before: Json | undefined;
  after: Json | undefined;
}

/** Returns the innermost values that differ, sorted by key. Lists are compared entry by entry. */
export function differences(
  before: Json | undefined,
  after: Json | undefined,
  path: readonly PropertyKey[] = [],
): Difference[] {
  if (isJsonObject(before) && isJsonObject(after)) {
    const keys = [...new Set([...Object.keys(before), ...Object.keys(after)])].toSorted();
    return keys.flatMap((key) => differences(ownValue(before, key), ownValue(after, key), [...path, key]));
  }
  if (Array.isArray(before) && Array.isArray(after)) {
    const length = Math.max(before.length, after.length);
    return Array.from({ length }, (_, index) => differences(before[index], after[index], [...path, index])).flat();
  }
  return before === after ? [] : [{ path, before, after }];
}

/** Returns the value at a path of keys and indexes, or undefined if there is none. */
export function valueAt(top: Json | undefined, path: readonly PropertyKey[]): Json | undefined {
  let value = top;
  for (const key of path) {
    if (typeof value !== "object" || value === null) return undefined;
    value = ownValue(value as JsonObject, String(key));
  }
  return value;
}

function ownValue(object: JsonObject, key: string): Json | undefined {
  return Object.hasOwn(object, key) ? object[key] : undefined;
}

/** Formats one side of a difference for a message. */
export function formatValue(value: Json | undefined, maxLength: number): string {
  if (value === undefined) return "(none)";
  const text = JSON.stringify(value);
  return text.length <= maxLength ? text : `${text.slice(0, maxLength)}...`;
}
