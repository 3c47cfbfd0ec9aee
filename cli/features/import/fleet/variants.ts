/** Clusters that differ in more than values are different variants, which a label tells apart. */
import { equalJson, stringifySorted } from "../../../../shared/contract/documents/canonical-json.ts";
import type { LabelSelector } from "../../../../shared/contract/documents/schema-types.ts";
import { isJsonObject, type Json, type JsonObject } from "../../../../shared/kubernetes/kube-object.ts";

/** The sites with this label get the bundle. Its value is their variant. */
export function labelOf(bundle: string): string {
  return `bundle/${bundle}`;
}

/** Groups the items that have equal content. The largest group comes first. */
export function equalGroups<T>(items: readonly T[], contentOf: (item: T) => unknown): [T, ...T[]][] {
  const groups = Map.groupBy(items, (item) => stringifySorted(JSON.parse(JSON.stringify([contentOf(item)]))));
  return [...groups.values()].toSorted((a, b) => b.length - a.length) as [T, ...T[]][];
}

export function selectorOf(
  bundle: string,
  variants: readonly string[],
  operator: "In" | "NotIn" = "In",
): LabelSelector {
  const [first, second] = variants;
  if (first === undefined) return {};
  if (second === undefined && operator === "In") return { [labelOf(bundle)]: first };
  return { matchExpressions: [{ key: labelOf(bundle), operator, values: [...variants] }] };
}

/** Returns the Helm values that all have. */
export function commonValues(all: readonly JsonObject[]): JsonObject {
  const entries = Object.entries(all[0] ?? {}).flatMap(([key, value]): [string, Json][] => {
    const others = all.map((each) => each[key]);
    if (others.every((each) => each !== undefined && equalJson(each, value))) return [[key, value]];
    const inner = others.every(isJsonObject) ? commonValues(others) : {};
    return Object.keys(inner).length === 0 ? [] : [[key, inner]];
  });
  return Object.fromEntries(entries);
}

/** Returns what a second values file must add to the result of `commonValues`. */
export function ownValues(values: JsonObject, common: JsonObject): JsonObject {
  const entries = Object.entries(values).flatMap(([key, value]): [string, Json][] => {
    const shared = common[key];
    if (shared !== undefined && equalJson(shared, value)) return [];
    return [[key, isJsonObject(value) && isJsonObject(shared) ? ownValues(value, shared) : value]];
  });
  return Object.fromEntries(entries);
}
