/**
 * People edit a draft, and a key holder signs it later. A command that signs something else in the
 * meantime changes only its own part of the draft, so that these edits stay.
 */

import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { isJsonObject } from "../../shared/kubernetes/kube-object.ts";
import { ownValue } from "../../shared/own-value.ts";

/** Makes the change from `before` to `after` in `edited`. Where both differ, the change wins. */
export function withChange(edited: unknown, before: unknown, after: unknown): unknown {
  if (equalJson(before, after) || equalJson(edited, after)) return edited;
  if (equalJson(edited, before)) return after;
  const [list = [], from = [], to = []] = [edited, before, after];
  if (isNameList(list) && isNameList(from) && isNameList(to)) {
    const kept = list.filter((name) => to.includes(name) || !from.includes(name));
    return [...new Set([...kept, ...to.filter((name) => !from.includes(name))])];
  }
  const [map = {}, old = {}, next = {}] = [edited, before, after];
  if (!isJsonObject(map) || !isJsonObject(old) || !isJsonObject(next)) return after;
  const entries = Object.keys({ ...map, ...next })
    .map((key) => [key, withChange(ownValue(map, key), ownValue(old, key), ownValue(next, key))])
    .filter(([, value]) => value !== undefined);
  return entries.length === 0 && (edited === undefined || after === undefined)
    ? undefined
    : Object.fromEntries(entries);
}

/** Returns true if `value` already has each part of the change from `before` to `after`. */
export function hasChange(value: unknown, before: unknown, after: unknown): boolean {
  return equalJson(withChange(value, before, after), value);
}

function isNameList(value: unknown): value is string[] {
  return Array.isArray(value) && value.every((each) => typeof each === "string");
}
