/**
 * A ConfigMap or Secret that a bundle takes over may have keys that exist only at this site. An
 * annotation names them, so that they never count as manual edits, whoever changes them later.
 */
import { type KubeObject, objectAt } from "./kube-object.ts";
import { isOurApply, managedFieldsEntries, type ObjectPath } from "./managed-fields.ts";

export const SITE_KEYS_ANNOTATION = "skerry.dev/site-keys";
/** The annotation has a field manager of its own, so that no apply of a version removes it. */
export const SITE_KEYS_MANAGER = "skerry-site-keys";

const DATA_FIELDS = ["data", "binaryData"];

/**
 * Returns the annotation's value for an object that is about to be taken over. Returns null if the
 * agent has applied the object before, or if `desired` has all of its keys.
 */
export function newSiteKeys(live: KubeObject, desired: KubeObject): string | null {
  if (!hasKeys(live) || managedFieldsEntries(live).some(isOurApply)) return null;
  const wanted = new Set(keysOf(desired));
  const own = keysOf(live).filter((key) => !wanted.has(key));
  return own.length === 0 ? null : own.join(",");
}

/** Returns the live object as it will be once its keys are noted, which a dry run cannot do. */
export function withSiteKeys(live: KubeObject, desired: KubeObject): KubeObject {
  const keys = newSiteKeys(live, desired);
  if (keys === null) return live;
  const annotations = { ...objectAt(live.metadata, "annotations"), [SITE_KEYS_ANNOTATION]: keys };
  return { ...live, metadata: { ...live.metadata, annotations } };
}

export function siteKeyPaths(live: KubeObject): ObjectPath[] {
  const keys = hasKeys(live) ? objectAt(live.metadata, "annotations")[SITE_KEYS_ANNOTATION] : undefined;
  if (typeof keys !== "string") return [];
  return keys.split(",").flatMap((key) => DATA_FIELDS.map((field) => [field, key]));
}

function hasKeys({ apiVersion, kind }: Pick<KubeObject, "apiVersion" | "kind">): boolean {
  return apiVersion === "v1" && (kind === "ConfigMap" || kind === "Secret");
}

function keysOf(object: KubeObject): string[] {
  return DATA_FIELDS.flatMap((field) => Object.keys(objectAt(object, field)));
}
