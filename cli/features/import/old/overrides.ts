/**
 * An overlay may set a field to the value that its base has today. The rendered objects do not show
 * that, but the cluster keeps the value when the base changes. This file marks all fields that the
 * overlays of a cluster set, so that the bundle gets a patch for each of them.
 */
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
} from "../../../../shared/kubernetes/kube-object.ts";
import { mergeRuleOf } from "../../../../shared/render/strategic-merge.ts";
import { splitImage } from "../../../build/images/image-name.ts";
import type { OldObject } from "../application.ts";
import { leavesOf, mapTexts } from "../json-leaves.ts";
import { type Bases, imagesOf, inputsOf, patchesOf } from "./bases.ts";
import { kustomizationsFrom } from "./kustomize.ts";
import type { OldRepository } from "./repository.ts";

/** This takes the place of the base's value, and equals no value of a cluster. */
export const OVERRIDDEN = "\0";

/** `base` is the object as the bundle's kustomization gives it, and `from` is its source. */
export function withOverrides(
  old: OldRepository,
  bases: Bases,
  from: Omit<OldObject, "object">,
  base: KubeObject,
): KubeObject {
  const { build, file, line } = from;
  if (build === undefined) return base;
  const written = old.files.objects(file).find((each) => each.line === line)?.object.metadata.name;
  const names = new Set([base.metadata.name, written]);
  const isTarget = ({ kind = base.kind, name }: JsonObject): boolean =>
    kind === base.kind && (name === undefined || names.has(String(name)));
  const layers = [...kustomizationsFrom(old.files, build.folder)].filter(
    ([folder, { kind }]) =>
      !bases.inputs.includes(old.sources.inCheckout(old.files.kustomizationIn(folder) ?? "")) &&
      (kind === "Component" || inputsOf(old, folder).includes(file)),
  );
  const moved = JSON.stringify(bases.kustomization);
  const isLeft = (setting: JsonObject): boolean => !moved.includes(JSON.stringify(setting));
  let marked: Json = base;
  for (const [folder, kustomization] of [...layers, [build.folder, build.settings] as const]) {
    if (objectsAt(kustomization, "replicas").some(isTarget)) marked = markedAt(marked, ["spec", "replicas"]);
    for (const { name, newName, newTag, digest } of imagesOf(kustomization).filter(isLeft)) {
      const isSet = (image: string): boolean =>
        (newTag ?? digest) !== undefined && [name, newName].includes(splitImage(image).name);
      marked = mapTexts(marked, (text, path) => (path.at(-1) === "image" && isSet(text) ? OVERRIDDEN : text));
    }
    for (const { patch, target } of patchesOf(old, folder, kustomization).filter(isLeft)) {
      // The rendered objects cannot show which of them a selector has matched.
      if (target !== undefined && (!isTarget(target) || "labelSelector" in target || "annotationSelector" in target))
        continue;
      for (const document of old.files.values(patch)) {
        if (Array.isArray(document)) marked = document.filter(isJsonObject).reduce(markedByOperation, marked);
        else if (
          isJsonObject(document) &&
          (target || isTarget({ ...objectAt(document, "metadata"), kind: document["kind"] ?? null }))
        )
          marked = markedBy(marked, withoutIdentity(document), base.kind);
      }
    }
  }
  // No patch may hide an edit of the images in the bundle's own kustomization.
  const isMoved = (image: string): boolean =>
    imagesOf(bases.kustomization).some(
      ({ name, newName = name, newTag, digest }) =>
        newName === splitImage(image).name && (newTag ?? digest) !== undefined,
    );
  const images = new Map(
    leavesOf(base).flatMap(({ leaf, path }) =>
      path.at(-1) === "image" && isMoved(String(leaf)) ? [[path.join("/"), String(leaf)]] : [],
    ),
  );
  return mapTexts(marked as KubeObject, (text, path) => images.get(path.join("/")) ?? text);
}

function withoutIdentity({ apiVersion: _version, kind: _kind, metadata, ...rest }: JsonObject): JsonObject {
  const { labels = {}, annotations = {} } = isJsonObject(metadata) ? metadata : {};
  return { ...rest, metadata: { labels, annotations } };
}

/** Marks the fields of `value` that a strategic merge patch names. `key` identifies list items. */
function markedBy(value: Json, patch: Json, type: string, key = ""): Json {
  if (Array.isArray(value) && Array.isArray(patch) && key !== "") {
    return value.map((item) => {
      const own = patch.filter(isJsonObject).find((each) => isJsonObject(item) && each[key] === item[key]);
      return own === undefined ? item : markedBy(item, { ...own, [key]: null }, type);
    });
  }
  if (!isJsonObject(value) || !isJsonObject(patch) || patch["$patch"] === "replace")
    return patch === null ? value : OVERRIDDEN;
  const fields = Object.entries(value).map(([field, item]) => {
    const rule = mergeRuleOf(type, field);
    return [field, markedBy(item, patch[field] ?? null, rule.type, rule.key)];
  });
  return Object.fromEntries(fields);
}

function markedByOperation(value: Json, { op, path }: JsonObject): Json {
  const keys = String(path)
    .split("/")
    .slice(1)
    .map((key) => key.replaceAll("~1", "/").replaceAll("~0", "~"));
  // In a list, `add` inserts an item, and overrides none.
  const isSet = op === "replace" || (op === "add" && !/^\d+$/.test(keys.at(-1) ?? ""));
  return isSet && keys.length > 1 && keys.at(-1) !== "name" && keys.at(-1) !== "namespace"
    ? markedAt(value, keys)
    : value;
}

function markedAt(value: Json, [key, ...rest]: readonly string[]): Json {
  if (key === undefined) return OVERRIDDEN;
  // A whole object in a list keeps its key, by which a patch finds it.
  const isMarked = (item: Json, index: number): boolean =>
    String(index) === key && (rest.length > 0 || !isJsonObject(item));
  if (Array.isArray(value)) return value.map((item, index) => (isMarked(item, index) ? markedAt(item, rest) : item));
  const field = isJsonObject(value) ? value[key] : undefined;
  return field === undefined ? value : { ...(value as JsonObject), [key]: markedAt(field, rest) };
}
