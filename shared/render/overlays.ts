import type { BundleManifest } from "../contract/documents/bundle-manifest.ts";
import { equalJson, stringifySorted } from "../contract/documents/canonical-json.ts";
import { AppError } from "../errors.ts";
import {
  formatRef,
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
  refOf,
} from "../kubernetes/kube-object.ts";
import { applyJsonPatch } from "./json-patch.ts";
import { strategicMerge } from "./strategic-merge.ts";

export type Overlay = NonNullable<BundleManifest["overlays"]>[number];
export type BundleFiles = readonly { readonly path: string; readonly object: KubeObject }[];

/**
 * Returns a bundle's objects with the overlays in `apply` applied. Patches are applied before
 * values are inserted, so a value can never become a directive, a merge key or a pointer. Throws
 * `patch`.
 */
export function applyOverlays(files: BundleFiles, all: readonly Overlay[], apply: readonly Overlay[]): BundleFiles {
  return overlayApplier(files, all)(apply);
}

/**
 * Works like `applyOverlays` for many sets of overlays, and indexes the files only once. A file
 * that no overlay patches is returned as the same value each time.
 */
export function overlayApplier(
  files: BundleFiles,
  all: readonly Overlay[],
): (apply: readonly Overlay[]) => BundleFiles {
  if (all.length === 0) return () => files;
  const patches = new Set(all.map(({ patch }) => patch));
  const byPath = new Map(files.map((file) => [file.path, file]));
  const targets = new Map<string, number>();
  const objects = files.filter(({ path }) => !patches.has(path));
  objects.forEach(({ object }, index) => {
    targets.set(formatRef(refOf(object)), index);
  });
  return (apply) => {
    const result = [...objects];
    const removed = new Set<number>();
    for (const overlay of apply) {
      const file = byPath.get(overlay.patch);
      if (file === undefined) {
        throw new AppError("patch", "the bundle has no such file", {
          where: `bundle.json /overlays/${all.indexOf(overlay)}/patch`,
        });
      }
      const where = `files/${file.path}`;
      requireShallow(file.object, where);
      const name = formatRef(refOf(file.object));
      const index = targets.get(name);
      const target = index === undefined ? undefined : result[index];
      if (index === undefined || target === undefined) {
        throw new AppError("patch", `the bundle has no object ${name} to patch`, {
          where,
          fix: "write apiVersion, kind, metadata.name and metadata.namespace as in the target",
        });
      }
      if (overlay.type === "json" && removesObject(file.object)) removed.add(index);
      if (removed.has(index)) continue;
      result[index] = { path: target.path, object: patchedObject(target.object, file.object, overlay.type, where) };
    }
    return result.filter((_, index) => !removed.has(index));
  };
}

/** Whether this JSON patch removes its whole object. */
export function removesObject(patch: KubeObject): boolean {
  return equalJson(patch["patch"] ?? null, [{ op: "remove", path: "" }]);
}

function patchedObject(target: KubeObject, patch: KubeObject, type: Overlay["type"], where: string): KubeObject {
  const patched = type === "json" ? applyOperations(target, patch, where) : strategicMerge(target, patch, where);
  if (
    isJsonObject(patched) &&
    isJsonObject(patched["metadata"]) &&
    hasSameIdentity(patched, patched["metadata"], target)
  )
    return patched as KubeObject;
  throw new AppError("patch", "a patch may not remove the object, or change its apiVersion, kind, name or namespace", {
    where,
    fix: `add another object; to leave this one out, write only \`patch: [{ op: remove, path: "" }]\``,
  });
}

/**
 * Merging is recursive, and no earlier check limits the depth of a patch. `stringifySorted` throws
 * if the patch is too deep.
 */
function requireShallow(patch: KubeObject, where: string): void {
  try {
    stringifySorted(patch);
  } catch (cause) {
    throw cause instanceof AppError ? new AppError(cause.code, cause.message, { where, cause }) : cause;
  }
}

function hasSameIdentity(patched: JsonObject, metadata: JsonObject, target: KubeObject): boolean {
  return (
    patched["apiVersion"] === target.apiVersion &&
    patched["kind"] === target.kind &&
    metadata["name"] === target.metadata.name &&
    metadata["namespace"] === target.metadata["namespace"]
  );
}

/**
 * The file has the form `{apiVersion, kind, metadata: {name, namespace?}, patch: [operations of RFC
 * 6902]}`.
 */
function applyOperations(target: KubeObject, file: KubeObject, where: string): Json {
  const { apiVersion: _version, kind: _kind, metadata, patch, ...rest } = file;
  const { name: _name, namespace: _namespace, ...otherMetadata } = metadata;
  const [unexpected] = [...Object.keys(rest), ...Object.keys(otherMetadata).map((key) => `metadata.${key}`)];
  if (unexpected === undefined && Array.isArray(patch)) return applyJsonPatch(target, patch, where, "/patch");
  const message = unexpected === undefined ? "`patch` must be a list of operations" : `unexpected key ${unexpected}`;
  throw new AppError("patch", message, {
    where: `${where} /patch`,
    fix: "write {apiVersion, kind, metadata: {name, namespace}, patch: [operations]}, or use `type: strategic`",
  });
}
