import { isJsonObject, type Json } from "../../../shared/kubernetes/kube-object.ts";

export type Path = readonly (string | number)[];
export type Leaf = string | number | boolean | null;

/** Returns a copy in which each value that is neither a list nor an object is replaced. */
export function mapLeaves<T extends Json>(value: T, change: (leaf: Leaf, path: Path) => Json, path: Path = []): T {
  if (Array.isArray(value)) return value.map((item, index) => mapLeaves(item, change, [...path, index])) as T;
  if (!isJsonObject(value)) return change(value as Leaf, path) as T;
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [key, mapLeaves(item, change, [...path, key])]),
  ) as T;
}

export function mapTexts<T extends Json>(value: T, change: (text: string, path: Path) => Json): T {
  return mapLeaves(value, (leaf, path) => (typeof leaf === "string" ? change(leaf, path) : leaf));
}

export function leavesOf(value: Json): { leaf: Leaf; path: Path }[] {
  const leaves: { leaf: Leaf; path: Path }[] = [];
  mapLeaves(value, (leaf, path) => leaves.push({ leaf, path }));
  return leaves;
}
