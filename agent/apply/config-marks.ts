import { sha256Hex } from "../../shared/crypto/sha256.ts";
import {
  FIELD_MANAGER,
  formatRef,
  type Json,
  type JsonObject,
  type KubeObject,
  objectAt,
} from "../../shared/kubernetes/kube-object.ts";
import { appliedFields, leafPaths, type ObjectPath } from "../../shared/kubernetes/managed-fields.ts";
import { manuallyOwnedFields } from "../../shared/kubernetes/manual-edits.ts";
import { ALL_KEYS, type ConfigRead, type RestartRole } from "../../shared/render/config-readers.ts";
import type { Kube } from "../kube/kube.ts";
import { omitForeignFields } from "./omit-foreign-fields.ts";

/**
 * Restarts Pods whose configuration has changed. The apply that changes the data of a ConfigMap or
 * Secret also marks the changed keys in it, so a kill cannot lose a restart. A Pod template has a
 * hash of the marks of what it reads. No mark depends on the data, so none can give a secret away.
 * Data that was taken over as it is has no mark, and restarts nothing.
 */

/** On a ConfigMap or Secret: `KEY=MARK,...`. On a Pod template: the hash of such marks. */
export const CHANGED_ANNOTATION = "skerry.dev/config-changed";
const DATA_FIELDS: readonly string[] = ["data", "binaryData"];

/** A ConfigMap or Secret with new marks for those of `keys` that an apply changes. */
export function withNewMarks(
  desired: KubeObject,
  live: KubeObject | null,
  keys: readonly string[],
  ignored: readonly ObjectPath[],
): KubeObject {
  // An object never has the same resource version twice.
  const mark = String(live?.metadata["resourceVersion"] ?? "new");
  const changed = changedKeys(desired, live, keys, ignored).map((key): [string, string] => [key, mark]);
  const marks = [...new Map([...marksOf(live), ...changed])];
  if (marks.length === 0) return desired;
  return withAnnotation(desired, marks.map((pair) => pair.join("=")).join()) as KubeObject;
}

/** A workload with the hash of the marks that its ConfigMaps and Secrets have in the cluster. */
export async function withHashOfMarks(
  desired: KubeObject,
  reads: readonly ConfigRead[],
  kube: Pick<Kube, "get">,
): Promise<KubeObject> {
  const marked: string[] = [];
  const configs = new Map<string, KubeObject | null>();
  for (const { ref, key } of reads) {
    const name = formatRef(ref);
    const config = configs.get(name) ?? (await kube.get(ref));
    configs.set(name, config);
    const mark = marksOf(config).get(key);
    if (mark !== undefined) marked.push(`${String(config?.metadata["uid"])} ${key}=${mark}`);
  }
  return marked.length === 0 ? desired : withTemplateAnnotation(desired, sha256Hex(marked.join()).slice(0, 16));
}

/** `desired` with the annotation as it is in the cluster, so that nothing restarts. */
export function withLiveMarks(desired: KubeObject, live: KubeObject, role: RestartRole): KubeObject {
  const value = annotationOf(role.is === "config" ? live : templateOf(live));
  if (value === undefined) return desired;
  return role.is === "config" ? (withAnnotation(desired, value) as KubeObject) : withTemplateAnnotation(desired, value);
}

/** Those of `keys` whose value an apply of `desired` adds, changes or removes. */
export function changedKeys(
  desired: KubeObject,
  live: KubeObject | null,
  keys: readonly string[],
  ignored: readonly ObjectPath[],
): readonly string[] {
  if (live === null) return keys;
  const [before, after] = [dataOf(live), dataOf(omitForeignFields(desired, live, ignored))];
  // Keys that a controller has added stay.
  const removable = [
    ...leafPaths(appliedFields(live, FIELD_MANAGER) ?? {}),
    ...manuallyOwnedFields(live, ignored).flatMap(({ paths }) => paths),
  ].flatMap(([field = "", key = ""]) => (DATA_FIELDS.includes(field.slice(2)) ? [key.slice(2)] : []));
  const changed = [...after.keys(), ...removable].filter((key) => before.get(key) !== after.get(key));
  return keys.filter((key) => (key === ALL_KEYS ? changed.length > 0 : changed.includes(key)));
}

/** In base64 as the API server writes it, which takes line breaks out. */
function dataOf(object: KubeObject): Map<string, string> {
  return new Map(
    DATA_FIELDS.flatMap((field) => {
      const encoding = object.kind === "ConfigMap" && field === "data" ? "utf8" : "base64";
      return Object.entries(objectAt(object, field)).map(([key, value]): [string, string] => [
        key,
        Buffer.from(String(value ?? ""), encoding).toString("base64"),
      ]);
    }),
  );
}

function marksOf(config: KubeObject | null): Map<string, string> {
  const text = String((config && annotationOf(config)) ?? "");
  return new Map([...text.matchAll(/([^,=]+)=([^,]+)/g)].map(([, key = "", mark = ""]) => [key, mark]));
}

function templateOf(workload: KubeObject): JsonObject {
  return objectAt(objectAt(workload, "spec"), "template");
}

function annotationOf(object: JsonObject): Json | undefined {
  return objectAt(objectAt(object, "metadata"), "annotations")[CHANGED_ANNOTATION];
}

function withAnnotation(object: JsonObject, value: Json): JsonObject {
  const metadata = objectAt(object, "metadata");
  const annotations = { ...objectAt(metadata, "annotations"), [CHANGED_ANNOTATION]: value };
  return { ...object, metadata: { ...metadata, annotations } };
}

function withTemplateAnnotation(workload: KubeObject, value: Json): KubeObject {
  const template = withAnnotation(templateOf(workload), value);
  return { ...workload, spec: { ...objectAt(workload, "spec"), template } };
}
