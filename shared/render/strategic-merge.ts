import { jsonPointer } from "../contract/documents/validate.ts";
import { AppError } from "../errors.ts";
import { isJsonObject, type Json, type JsonObject, type KubeObject } from "../kubernetes/kube-object.ts";
import { BUILT_IN, FIELDS } from "./merge-keys.ts";

/**
 * Implements strategic merge patches as `kubectl patch --type strategic` does (k8s.io/apimachinery
 * `strategicpatch`, v0.36.3). It differs where kubectl leaves parts of the patch in the result, or
 * is not deterministic:
 * - nulls and directives without an effect do not become part of the object;
 * - a directive in a place where it has no meaning is an error;
 * - if a patch both deletes an item from a list of plain values and adds it, the item is in the
 *   list.
 *
 * Throughout this file, `at` is the file name and the JSON pointer into the patch, for errors.
 */

interface MergeRule {
  strategy: string;
  key: string;
  type: string;
}

const DIRECTIVE = "$patch";
const RETAIN_KEYS = "$retainKeys";
const SET_ORDER = "$setElementOrder/";
const DELETE_ITEMS = "$deleteFromPrimitiveList/";

/** Throws `patch`. Changes neither argument. */
export function strategicMerge(object: KubeObject, patch: JsonObject, file: string): JsonObject {
  const kinds = Object.hasOwn(BUILT_IN, object.apiVersion) ? BUILT_IN[object.apiVersion] : undefined;
  if (kinds?.split(" ").includes(object.kind) === true) return mergeMap(object, patch, object.kind, `${file} `);
  const message = `strategic merge patches only work for built-in kinds, not for ${object.apiVersion} ${object.kind}`;
  throw new AppError("patch", message, { where: file, fix: "write this overlay as a JSON patch (`type: json`)" });
}

export function mergeRuleOf(type: string, field: string): MergeRule {
  if (field === "metadata") return { strategy: "", key: "", type: "ObjectMeta" };
  const fields = Object.hasOwn(FIELDS, type) ? FIELDS[type] : undefined;
  const rule = fields !== undefined && Object.hasOwn(fields, field) ? fields[field] : undefined;
  const [strategy = "", key = "", child = ""] = rule?.split(":") ?? [];
  return { strategy, key, type: child };
}

function mergeMap(original: JsonObject, patch: JsonObject, type: string, at: string): JsonObject {
  if (Object.hasOwn(patch, DIRECTIVE)) return applyObjectDirective(patch, at);
  const retained = retainedKeys(patch, at);
  const result = new Map(Object.entries(original).filter(([key]) => retained === null || retained.has(key)));
  const changes = new Map(Object.entries(patch).filter(([key]) => key !== RETAIN_KEYS));
  mergeOrderedLists(result, changes, type, at);
  // Deletions come before additions, regardless of their order in the file.
  deleteListItems(result, changes, at);
  for (const [key, value] of changes) {
    const merged = mergeValue(result.get(key), value, mergeRuleOf(type, key), below(at, key));
    if (merged === undefined) result.delete(key);
    else result.set(key, merged);
  }
  return Object.fromEntries(result);
}

/** Merges the lists for which the patch has `$setElementOrder`, and takes them out of `changes`. */
function mergeOrderedLists(result: Map<string, Json>, changes: Map<string, Json>, type: string, at: string): void {
  for (const [directive, order] of [...changes].filter(([name]) => name.startsWith("$setElementOrder"))) {
    const field = directiveField(directive, SET_ORDER, at);
    const rule = mergeRuleOf(type, field);
    const [current, change] = [result.get(field), changes.get(field)];
    changes.delete(directive);
    changes.delete(field);
    if (current === undefined && change === undefined) continue;
    const fieldAt = below(at, field);
    const orderAt = below(at, directive);
    const [before, added] = [requireList(current ?? [], fieldAt), requireList(change ?? [], fieldAt)];
    const requested = requireMergeKeys(requireList(order, orderAt), rule.key, orderAt);
    requireOrder(added, requested, rule.key, fieldAt);
    const merged = current === undefined ? newValue(added) : mergeValue(before, added, rule, fieldAt);
    const list = requireMergeKeys(requireList(merged, fieldAt), rule.key, fieldAt);
    result.set(field, orderMergedList(list, requested, before, rule.key));
  }
}

/** Carries out `$deleteFromPrimitiveList`, and takes it out of `changes`. */
function deleteListItems(result: Map<string, Json>, changes: Map<string, Json>, at: string): void {
  for (const [directive, value] of [...changes].filter(([name]) => name.startsWith("$deleteFromPrimitiveList"))) {
    changes.delete(directive);
    const field = directiveField(directive, DELETE_ITEMS, at);
    const deleted = new Set(requireList(value, below(at, directive)));
    const current = result.get(field);
    if (Array.isArray(current))
      result.set(
        field,
        current.filter((item) => !deleted.has(item)),
      );
  }
}

/** Returns undefined if the patch removes the value. */
function mergeValue(current: Json | undefined, value: Json, rule: MergeRule, at: string): Json | undefined {
  if (value === null) return undefined;
  if (isJsonObject(current) && isJsonObject(value)) {
    return rule.strategy === "replace" ? replacement(value, at) : mergeMap(current, value, rule.type, at);
  }
  if (Array.isArray(current) && Array.isArray(value)) {
    return rule.strategy === "merge" ? mergeList(current, value, rule, at) : replacement(value, at);
  }
  return newValue(value);
}

function mergeList(before: Json[], change: Json[], rule: MergeRule, at: string): Json[] {
  const all = [...before, ...change];
  if (all.length === 0) return [];
  if (all.some((item) => isJsonObject(item) !== isJsonObject(all[0]) || Array.isArray(item))) {
    throw patchError("the items of the list are of different types", at);
  }
  if (!isJsonObject(all[0])) return orderMergedList([...new Set(all)], change, before, "");
  if (rule.key === "") throw patchError("a list without a merge key cannot be merged", at);
  const { kept, added, isReplaced } = applyListDirectives(before, change, rule.key, at);
  if (isReplaced) return added.map((item, index) => replacement(item, below(at, index)));
  const merged = [...kept];
  for (const item of added) {
    const key = mergeKeyOf(item, rule.key, at);
    const index = merged.findIndex((other) => isJsonObject(other) && other[rule.key] === key);
    const current = merged[index];
    if (isJsonObject(current)) merged[index] = mergeMap(current, item, rule.type, below(at, index));
    else merged.push(newValue(item) ?? {});
  }
  return orderMergedList(requireMergeKeys(merged, rule.key, at), added, kept, rule.key);
}

/**
 * An item with `$patch: delete` removes the item with the same merge key. An item with
 * `$patch: replace` makes the patch's other items replace the whole list.
 */
function applyListDirectives(before: Json[], change: Json[], key: string, at: string) {
  const added: JsonObject[] = [];
  const deletedKeys = new Set<Json>();
  let isReplaced = false;
  for (const [index, item] of change.entries()) {
    if (!isJsonObject(item)) continue;
    const directive = item[DIRECTIVE];
    if (directive === undefined) added.push(item);
    else if (directive === "replace") isReplaced = true;
    else if (directive === "delete") deletedKeys.add(mergeKeyOf(item, key, below(at, index)));
    else throw patchError(`$patch: ${JSON.stringify(directive)} has no meaning in a list`, below(at, index));
  }
  const kept = before.filter((item) => !isJsonObject(item) || !deletedKeys.has(item[key] ?? null));
  return { kept, added, isReplaced };
}

function applyObjectDirective(patch: JsonObject, at: string): JsonObject {
  const { [DIRECTIVE]: directive, ...rest } = patch;
  if (directive === "replace") return replacement(rest, at);
  if (directive === "delete") return {};
  throw patchError(`$patch: ${JSON.stringify(directive)} has no meaning in an object`, at);
}

/** Returns null if the patch has no `$retainKeys`. */
function retainedKeys(patch: JsonObject, at: string): ReadonlySet<Json> | null {
  if (!Object.hasOwn(patch, RETAIN_KEYS)) return null;
  const keys = new Set(requireList(patch[RETAIN_KEYS], below(at, RETAIN_KEYS)));
  const other = Object.entries(patch).find(([key, value]) => value !== null && !key.startsWith("$") && !keys.has(key));
  if (other === undefined) return keys;
  throw patchError(`the patch sets ${other[0]}, which $retainKeys does not name`, at);
}

/**
 * Cleans a patch value that has no counterpart in the object. Returns undefined for a directive,
 * because there is nothing for it to change.
 */
function newValue(value: Json): Json | undefined {
  if (Array.isArray(value)) return value.map(newValue).filter((item) => item !== undefined);
  if (!isJsonObject(value)) return value;
  if (Object.hasOwn(value, DIRECTIVE)) return undefined;
  const entries = Object.entries(value).flatMap(([key, item]): [string, Json][] => {
    const kept = item === null || isDirective(key) ? undefined : newValue(item);
    return kept === undefined ? [] : [[key, kept]];
  });
  return Object.fromEntries(entries);
}

/**
 * Cleans a value that replaces another value as a whole. Throws `patch` if it contains a directive,
 * because there is nothing to merge.
 */
function replacement<T extends Json>(value: T, at: string): T;
function replacement(value: Json, at: string): Json {
  if (Array.isArray(value)) return value.map((item, index) => replacement(item, below(at, index)));
  if (!isJsonObject(value)) return value;
  const entries = Object.entries(value).flatMap(([key, item]): [string, Json][] => {
    if (isDirective(key)) throw patchError(`${key} has no meaning in a value that is replaced as a whole`, at);
    return item === null ? [] : [[key, replacement(item, below(at, key))]];
  });
  return Object.fromEntries(entries);
}

function isDirective(key: string): boolean {
  return key === DIRECTIVE || key === RETAIN_KEYS || key.startsWith(SET_ORDER) || key.startsWith(DELETE_ITEMS);
}

function directiveField(directive: string, prefix: string, at: string): string {
  if (directive.startsWith(prefix)) return directive.slice(prefix.length);
  throw patchError(`${directive} must name its list: ${prefix}<field>`, at);
}

function requireList(value: Json | undefined, at: string): Json[] {
  if (Array.isArray(value)) return value;
  throw patchError("must be a list", at);
}

/** Checks that every object in the list has the merge key, and returns the list. */
function requireMergeKeys(list: Json[], key: string, at: string): Json[] {
  for (const [index, item] of list.entries()) {
    if (isJsonObject(item)) mergeKeyOf(item, key, below(at, index));
    else if (key !== "" || Array.isArray(item)) throw patchError("must be an object", below(at, index));
  }
  return list;
}

function mergeKeyOf(item: JsonObject, key: string, at: string): Json {
  const value = key !== "" && Object.hasOwn(item, key) ? item[key] : undefined;
  if (value !== undefined && typeof value !== "object") return value;
  throw patchError(key === "" ? "a list of objects without a merge key" : `has no ${key}, which is its merge key`, at);
}

/** kubectl requires the items of the patch in the order that `$setElementOrder` gives. */
function requireOrder(items: Json[], requested: Json[], key: string, at: string): void {
  const keyOf = (item: Json) => (isJsonObject(item) ? item[key] : item);
  let next = 0;
  for (const item of items) {
    if (isJsonObject(item) && Object.hasOwn(item, DIRECTIVE)) continue;
    const index = requested.findIndex((other, place) => place >= next && keyOf(other) === keyOf(item));
    if (index === -1) throw patchError("the items are not in the order of $setElementOrder", at);
    next = index + 1;
  }
}

function below(at: string, key: string | number): string {
  return at + jsonPointer([key]);
}

function patchError(message: string, at: string): AppError {
  return new AppError("patch", message, { where: at });
}

/**
 * Orders a merged list as `normalizeElementOrder` in k8s.io/apimachinery does. Items from the patch
 * keep the patch's order, and all other items keep their live order. One of the other items comes
 * before an item from the patch only if it did so in the live list. `key` is the merge key, or ""
 * for plain values.
 */
function orderMergedList(
  merged: readonly Json[],
  patchOrder: readonly Json[],
  liveOrder: readonly Json[],
  key: string,
): Json[] {
  const patchIndex = indexIn(patchOrder, key);
  const liveIndex = indexIn(liveOrder, key);
  const patched = merged.filter((item) => patchIndex(item) >= 0).toSorted((a, b) => patchIndex(a) - patchIndex(b));
  const others = merged.filter((item) => patchIndex(item) < 0).toSorted((a, b) => liveIndex(a) - liveIndex(b));
  const ordered: Json[] = [];
  for (const item of patched) {
    const precedes = (other: Json) => liveIndex(other) >= 0 && liveIndex(other) < liveIndex(item);
    const end = others.findIndex((other) => !precedes(other));
    ordered.push(...others.splice(0, end === -1 ? others.length : end), item);
  }
  return [...ordered, ...others];
}

/** Returns a function that finds an item's index by its merge key, or -1 if the list lacks it. */
function indexIn(list: readonly Json[], key: string): (item: Json) => number {
  const keyOf = (item: Json) => (isJsonObject(item) ? item[key] : item);
  // The list is reversed so that the first of several duplicates wins.
  const indexes = new Map(list.map((item, index) => [keyOf(item), index] as const).toReversed());
  return (item) => indexes.get(keyOf(item)) ?? -1;
}
