import { equalJson, stringifySorted } from "../../shared/documents/canonical-json.ts";
import type { LabelSelector } from "../../shared/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { formatRef, identityOf, type Json, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import { actionOfFile } from "../../shared/render/action-jobs.ts";
import { redactSecret } from "../../shared/render/encrypted-secret.ts";
import { applyOverlays } from "../../shared/render/overlays.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";

/** Describes a version as the sites of one overlay get it, before their values are filled in. */
export interface Content {
  objects: ReadonlyMap<string, KubeObject>;
  /** The returned text differs if the value differs, or if the default of a variable in it does. */
  textOf(value: Json): string;
}

/** Returns both versions for the sites without an overlay, and for the sites of each overlay. */
export function contentPairs(first: BundleVersion, second: BundleVersion): [Content, Content][] {
  const selectors = [first, second].flatMap(({ manifest }) => (manifest.overlays ?? []).map(({ sites }) => sites));
  const distinct = new Map([{}, ...selectors].map((sites) => [stringifySorted(sites), sites]));
  return [...distinct.values()].map((sites) => [contentOf(first, sites), contentOf(second, sites)]);
}

/** Returns the objects that all sites get, by `identityOf`. */
export function objectsByIdentity(version: BundleVersion | null): ReadonlyMap<string, KubeObject> {
  const objects = version === null ? [] : [...contentOf(version, {}).objects.values()];
  return new Map(objects.map((object) => [identityOf(refOf(object)), object]));
}

export function contentOf(version: BundleVersion, selector: LabelSelector): Content {
  return contentWith(version, (sites) => equalJson(sites, {}) || equalJson(sites, selector));
}

/** Applies the overlays whose selectors `isSelected` accepts. */
export function contentWith(
  { manifest, files }: BundleVersion,
  isSelected: (sites: LabelSelector) => boolean,
): Content {
  const { overlays = [], variables = {}, secrets = [] } = manifest;
  const parsed = files.map(({ path, bytes }) => {
    const object = JSON.parse(Buffer.from(bytes).toString()) as KubeObject;
    return { path, object: secrets.includes(path) ? redactSecret(object, path) : object };
  });
  const selected = overlays.filter(({ sites }) => isSelected(sites));
  const textOf = (value: Json): string =>
    stringifySorted(value).replaceAll(/\$\{(\w+)\}/g, (text, name: string) => text + (variables[name]?.default ?? ""));
  try {
    const patched = applyOverlays(parsed, overlays, selected).filter(
      ({ path }) => actionOfFile(manifest.actions, path) === undefined,
    );
    return { objects: new Map(patched.map(({ object }) => [formatRef(refOf(object)), object])), textOf };
  } catch (error) {
    // A patch may depend on another overlay that its sites always have.
    if (error instanceof AppError) return { objects: new Map(), textOf };
    throw error;
  }
}
