import type { BundleManifest } from "../../shared/documents/bundle-manifest.ts";
import { jsonPointer } from "../../shared/documents/validate.ts";
import { formatRef, type JsonObject, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import { redactSecret } from "../../shared/render/encrypted-secret.ts";
import { type Difference, differences, formatValue } from "../build/json-differences.ts";

export interface BundleVersion {
  manifest: BundleManifest;
  files: readonly { path: string; bytes: Uint8Array }[];
}

/**
 * Keys of a manifest that differ between any two versions, or that repeat what the objects show.
 */
const IGNORED_KEYS: ReadonlySet<string> = new Set([
  "version",
  "epoch",
  "seq",
  "prev",
  "createdAt",
  "files",
  "images",
  "source",
]);
const VALUE_MAX_LENGTH = 200;

/** What a version with `remove: true` does. */
export const DELETES =
  "the sites delete the objects of the bundle; volumes and namespaces stay unless `prune.allow` names them";

/**
 * One line per object: `+` added, `-` removed, `~` changed, followed by its changed fields. The
 * manifest counts as the object `bundle.json`, and a patch has the name of its file.
 */
export function diffBundles(before: BundleVersion, after: BundleVersion): string[] {
  const [oldObjects, newObjects] = [objectsByName(before), objectsByName(after)];
  return [...new Set([...oldObjects.keys(), ...newObjects.keys()])].toSorted().flatMap((name) => {
    const [oldObject, newObject] = [oldObjects.get(name), newObjects.get(name)];
    if (oldObject === undefined) return [`+ ${name}`];
    if (newObject === undefined) return [`- ${name}`];
    const fields = differences(oldObject, newObject).map(formatDifference);
    return fields.length === 0 ? [] : [`~ ${name}`, ...fields.map((line) => `    ${line}`)];
  });
}

function objectsByName({ manifest, files }: BundleVersion): Map<string, JsonObject> {
  const settings = Object.entries(manifest).filter(([key]) => !IGNORED_KEYS.has(key));
  const patches = new Set(manifest.overlays?.map(({ patch }) => patch));
  const objects = files.map(({ path, bytes }): [string, JsonObject] => {
    const content = JSON.parse(Buffer.from(bytes).toString()) as KubeObject;
    const object = manifest.secrets?.includes(path) === true ? redactSecret(content, path) : content;
    return [patches.has(path) ? `patch ${path}` : formatRef(refOf(object)), object];
  });
  return new Map([["bundle.json", Object.fromEntries(settings) as JsonObject], ...objects]);
}

function formatDifference({ path, before, after }: Difference): string {
  return `${jsonPointer(path)}: ${formatValue(before, VALUE_MAX_LENGTH)} -> ${formatValue(after, VALUE_MAX_LENGTH)}`;
}
