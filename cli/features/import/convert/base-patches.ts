/**
 * This file writes the patches of an object that comes from a base. They name only what a cluster
 * overrides, so that each other change of the base reaches that cluster, as it does with kustomize.
 */
import { equalJson } from "../../../../shared/contract/documents/canonical-json.ts";
import { jsonPointer } from "../../../../shared/contract/documents/validate.ts";
import { AppError } from "../../../../shared/errors.ts";
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../../../../shared/kubernetes/kube-object.ts";
import { applyJsonPatch } from "../../../../shared/render/json-patch.ts";
import { mergeRuleOf, strategicMerge } from "../../../../shared/render/strategic-merge.ts";
import { OVERRIDDEN } from "../old/overrides.ts";
import { isUnset, operations, patchFor, withoutValueTests } from "./patches.ts";

/** Matches the text of a Flux variable, or of its escape. */
const VARIABLE = /\$[${]/;

/**
 * `marked` is `base` with the marks of `withOverrides`. The result has a strategic merge patch if
 * the kind allows one, and a JSON patch for what only that can express. They apply in any order.
 */
export function patchesOfBase(base: KubeObject, marked: KubeObject, wanted: KubeObject | undefined): KubeObject[] {
  const whole = patchFor(marked, wanted).map(keepingVariables);
  if (wanted === undefined || whole.length === 0) return whole;
  const { apiVersion, kind, name, namespace } = refOf(base);
  const identity = { apiVersion, kind, metadata: { name, ...(namespace !== "" && { namespace }) } };
  const edits: JsonObject[] = [];
  const changes = changesOf(marked, wanted, { type: kind, path: "", edits });
  const merge = { ...identity, ...changes, metadata: { ...identity.metadata, ...objectAt(changes, "metadata") } };
  const patches: KubeObject[] = [
    ...(edits.length === 0 ? [] : [keepingVariables({ ...identity, patch: edits })]),
    ...(Object.keys(changes).length === 0 ? [] : [merge]),
  ];
  return [patches, patches.toReversed()].every((some) => gives(base, some, wanted)) ? patches : whole;
}

/**
 * A patch that rewrites Flux's variables keeps its tests. It then fails after an edit of that text
 * in the base, where it would otherwise hide the edit.
 */
function keepingVariables(patch: KubeObject): KubeObject {
  return withoutValueTests(patch, (text) => VARIABLE.test(text) && !text.includes(JSON.stringify(OVERRIDDEN)));
}

function gives(base: KubeObject, patches: readonly KubeObject[], wanted: KubeObject): boolean {
  const apply = (object: KubeObject, patch: KubeObject) =>
    ("patch" in patch
      ? applyJsonPatch(object, objectsAt(patch, "patch"), "", "")
      : strategicMerge(object, patch, "")) as KubeObject;
  try {
    return operations(patches.reduce(apply, base), wanted, "").length === 0;
  } catch (error) {
    if (error instanceof AppError) return false;
    throw error;
  }
}

interface Position {
  /** This is the Kubernetes type of the value, which says how its lists are merged. */
  type: string;
  path: string;
  /** Collects the operations of the JSON patch. */
  edits: JsonObject[];
}

/** Returns the part of the strategic merge patch for one map. */
function changesOf(before: JsonObject, after: JsonObject, { type, path, edits }: Position): JsonObject {
  const changes: JsonObject = {};
  for (const field of Object.keys({ ...before, ...after })) {
    const [from, to = null] = [before[field], after[field]];
    if (equalJson(from ?? null, to) || (isUnset(from, field) && isUnset(to, field))) continue;
    const rule = mergeRuleOf(type, field);
    const at = { type: rule.type, path: path + jsonPointer([field]), edits };
    if (isJsonObject(from) && isJsonObject(to) && rule.strategy !== "replace") {
      const inner = changesOf(from, to, at);
      if (Object.keys(inner).length > 0) changes[field] = inner;
    } else if (Array.isArray(from) && Array.isArray(to)) {
      if (rule.key === "") edits.push(...listEdits(from, to, at.path));
      else Object.assign(changes, listChanges(field, rule.key, from as JsonObject[], to as JsonObject[], at));
    } else if (typeof from === "string" && VARIABLE.test(from)) edits.push(...operations(from, after[field], at.path));
    else changes[field] = from === OVERRIDDEN ? asReplacement(to, rule.key) : to;
  }
  return changes;
}

function asReplacement(value: Json, key: string): Json {
  if (isJsonObject(value)) return { ...value, $patch: "replace" };
  return Array.isArray(value) && key !== "" ? [...value, { $patch: "replace" }] : value;
}

/** Only a JSON patch changes a part of a list without keys, such as `args`. */
function listEdits(before: Json[], after: Json[], path: string): JsonObject[] {
  const isInPlace = (item: Json, index: number): boolean =>
    index < after.length && (item === OVERRIDDEN || equalJson(item, after[index]));
  if (before.length !== after.length && !before.every(isInPlace)) return operations(before, after, path);
  return [
    ...before.flatMap((item, index) => operations(item, after[index], `${path}/${index}`)),
    ...after.slice(before.length).map((value) => ({ op: "add", path: `${path}/-`, value })),
  ];
}

/** Kustomize puts the items of a patch first, whereas a site moves only new items there. */
function listChanges(field: string, key: string, before: JsonObject[], after: JsonObject[], at: Position): JsonObject {
  const keysOf = (items: readonly JsonObject[]): Json[] => items.map((item) => item[key] ?? null);
  const [old, next] = [keysOf(before), keysOf(after)];
  const { length: editsBefore } = at.edits;
  const all = after.flatMap((item): JsonObject[] => {
    const [id = null] = keysOf([item]);
    const index = old.indexOf(id);
    if (index === -1) return [item];
    const [path, edits] = [`${at.path}/${index}`, [] as JsonObject[]];
    const inner = changesOf(before[index] ?? {}, item, { ...at, path, edits });
    if (edits.length > 0) at.edits.push({ op: "test", path: `${path}/${key}`, value: id }, ...edits);
    return Object.keys(inner).length === 0 ? [] : [{ [key]: id, ...inner }];
  });
  // The JSON patch adds the new items if they come last, or if they would move what it edits.
  const isAppended = old.length > 0 && equalJson(old, next.slice(0, old.length));
  const addsItems =
    isAppended ||
    (at.edits.length > editsBefore &&
      equalJson(
        old,
        next.filter((id) => old.includes(id)),
      ));
  const added = addsItems ? after.filter((item) => all.includes(item)) : [];
  for (const value of added)
    at.edits.push({ op: "add", path: `${at.path}/${isAppended ? "-" : after.indexOf(value)}`, value });
  const items = all.filter((item) => !added.includes(item));
  const deleting = (ids: readonly Json[]): JsonObject[] => ids.map((id) => ({ [key]: id, $patch: "delete" }));
  const removed = deleting(old.filter((id) => !next.includes(id)));
  const isOrderWith = (first: readonly Json[]): boolean =>
    equalJson(next, [...first, ...old.filter((id) => next.includes(id) && !first.includes(id))]);
  if (addsItems || isOrderWith(next.filter((id) => !old.includes(id))))
    return items.length + removed.length === 0 ? {} : { [field]: [...items, ...removed] };
  // A whole item, such as a variable in `env`, moves to the top if the patch deletes and adds it.
  if (isOrderWith(keysOf(items)) && items.every((item, index) => equalJson(item, after[index])))
    return { [field]: [...deleting(keysOf(items).filter((id) => old.includes(id))), ...items, ...removed] };
  return { [`$setElementOrder/${field}`]: next.map((id) => ({ [key]: id })), [field]: [...items, ...removed] };
}
