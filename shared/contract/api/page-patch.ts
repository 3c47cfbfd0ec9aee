/** An open page gets its view once, and then only these patches. */

import { ownValue } from "../../own-value.ts";

/** This is an event of the stream. It has one update for each page, or null if that has failed. */
export interface PageUpdates {
  now: string;
  updates: (PageUpdate | null)[];
}

/** Without a patch, the view is the same, but the page's other answers may have changed. */
export type PageUpdate = { view: object } | { patch?: Patch | undefined };

/** A list holds a new value, null deletes a field, and an object patches fields or list items. */
export type Patch = [unknown] | null | { [key: string]: Patch };

type Fields = Record<string, unknown>;

/** Returns undefined if the two values have the same JSON. */
export function patchBetween(before: unknown, after: unknown): Patch | undefined {
  if (before === after) return undefined;
  if (after === undefined) return null;
  if (!hasFields(before) || !hasFields(after) || lengthOf(before) !== lengthOf(after)) return [after];
  const changes: [string, Patch][] = [];
  for (const key of Object.keys({ ...before, ...after })) {
    const patch = patchBetween(ownValue(before, key), ownValue(after, key));
    if (patch !== undefined) changes.push([key, patch]);
  }
  return changes.length === 0 ? undefined : Object.fromEntries(changes);
}

/** Unchanged parts keep their identity, so that the page does not draw or load them again. */
export function applyPatch(before: unknown, patch: Patch | undefined): unknown {
  if (patch === undefined) return before;
  if (patch === null || Array.isArray(patch)) return patch?.[0];
  if (Array.isArray(before)) return before.map((item, index) => applyPatch(item, patch[index]));
  const fields = before as Fields;
  return Object.fromEntries(
    Object.keys({ ...fields, ...patch })
      .map((key) => [key, applyPatch(ownValue(fields, key), ownValue(patch, key))])
      .filter(([, value]) => value !== undefined),
  );
}

function hasFields(value: unknown): value is Fields {
  return typeof value === "object" && value !== null;
}

function lengthOf(value: object): number | null {
  return Array.isArray(value) ? value.length : null;
}
