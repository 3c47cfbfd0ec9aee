import { sha256Hex } from "../crypto/sha256.ts";
import { isAgentDeployment } from "../kubernetes/agent-deployment.ts";
import {
  formatRef,
  groupKindOf,
  type Json,
  type JsonObject,
  type KubeObject,
  type ObjectRef,
  objectAt,
  objectsAt,
  refOf,
} from "../kubernetes/kube-object.ts";
import { containersOf, podTemplatesOf } from "./pod-template.ts";

/** Finds out which workloads of a bundle read which of its ConfigMaps and Secrets. */

/** If a workload sets this to `"true"`, its Pods restart when an update changes what they read. */
export const RESTART_ANNOTATION = "skerry.dev/restart-on-change";
/** Stands for all keys. No ConfigMap or Secret can have a key with this name. */
export const ALL_KEYS = "*";

const RESTARTABLE: ReadonlySet<string> = new Set(["Deployment.apps", "StatefulSet.apps", "DaemonSet.apps"]);

/** One key of a ConfigMap or Secret, or all of them. */
export interface ConfigRead {
  ref: ObjectRef;
  key: string;
}

/** Whether an object is a workload that restarts, or configuration that such a workload reads. */
export type RestartRole =
  | { readonly is: "workload"; readonly reads: readonly ConfigRead[] }
  | { readonly is: "config"; readonly keys: readonly string[] };

/**
 * The agent's own Deployment is excluded, because the agent has its own way to start a successor.
 */
export function isRestartable(ref: ObjectRef): boolean {
  return RESTARTABLE.has(groupKindOf(ref)) && !isAgentDeployment(ref);
}

export function restartAnnotationOf({ metadata }: KubeObject): Json | undefined {
  return objectAt(metadata, "annotations")[RESTART_ANNOTATION];
}

/**
 * Returns the keys that an object's Pods read through environment variables and volumes, sorted and
 * without duplicates.
 */
export function configReadsOf(object: KubeObject, which: "all" | "required" = "all"): ConfigRead[] {
  const { namespace } = refOf(object);
  const read = (kind: string, source: JsonObject, keys: readonly (Json | undefined)[]): ConfigRead[] => {
    const name = source["secretName"] ?? source["name"];
    if (typeof name !== "string" || (which === "required" && source["optional"] === true)) return [];
    return keys.map((key) => ({ ref: { apiVersion: "v1", kind, namespace, name }, key: String(key ?? ALL_KEYS) }));
  };
  const ofVariable = (kind: string, source: JsonObject): ConfigRead[] => read(kind, source, [source["key"]]);
  const ofVolume = (kind: string, source: JsonObject): ConfigRead[] => {
    const keys = objectsAt(source, "items").map(({ key }) => key);
    return read(kind, source, keys.length === 0 ? [ALL_KEYS] : keys);
  };
  const reads = podTemplatesOf(object).flatMap(({ spec }) => [
    ...containersOf(spec).flatMap(({ container }) => [
      ...objectsAt(container, "envFrom").flatMap((from) => [
        ...ofVariable("ConfigMap", objectAt(from, "configMapRef")),
        ...ofVariable("Secret", objectAt(from, "secretRef")),
      ]),
      ...objectsAt(container, "env").flatMap((variable) => [
        ...ofVariable("ConfigMap", objectAt(objectAt(variable, "valueFrom"), "configMapKeyRef")),
        ...ofVariable("Secret", objectAt(objectAt(variable, "valueFrom"), "secretKeyRef")),
      ]),
    ]),
    ...objectsAt(spec, "volumes")
      .flatMap((volume) => [volume, ...objectsAt(objectAt(volume, "projected"), "sources")])
      .flatMap((source) => [
        ...ofVolume("ConfigMap", objectAt(source, "configMap")),
        ...ofVolume("Secret", objectAt(source, "secret")),
      ]),
  ]);
  const byName = new Map(reads.map((each) => [`${formatRef(each.ref)} ${each.key}`, each]));
  return [...byName].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, each]) => each);
}

/**
 * Returns the keys that an object's Pods mount as single files. If such a key is missing, the
 * kubelet mounts an empty folder in its place, without an error.
 */
export function subPathReadsOf(object: KubeObject): ConfigRead[] {
  const { namespace } = refOf(object);
  return podTemplatesOf(object).flatMap(({ spec }) => {
    const mounts = containersOf(spec).flatMap(({ container }) => objectsAt(container, "volumeMounts"));
    return mounts.flatMap(({ name: mounted, subPath }): ConfigRead[] => {
      const volume = objectsAt(spec, "volumes").find((each) => each["name"] === mounted) ?? {};
      const kind = "secret" in volume ? "Secret" : "ConfigMap";
      const source = objectAt(volume, kind === "Secret" ? "secret" : "configMap");
      const name = source["secretName"] ?? source["name"];
      // With `items`, the path is not a key, and the keys of the items are required anyway.
      if (!subPath || typeof name !== "string" || source["optional"] === true || "items" in source) return [];
      return [{ ref: { apiVersion: "v1", kind, namespace, name }, key: String(subPath) }];
    });
  });
}

/**
 * Adds each object's role in restarts. A workload's hash then covers the configuration that it
 * reads, so that the workload is applied again whenever that configuration changes. The data in the
 * cluster decides whether its Pods actually restart.
 */
export function withRestartRoles<T extends { ref: ObjectRef; object: KubeObject; hash: string }>(
  objects: readonly T[],
): readonly (T & { restart?: RestartRole })[] {
  const workloads = objects.filter(({ ref, object }) => restartAnnotationOf(object) === "true" && isRestartable(ref));
  if (workloads.length === 0) return objects;
  const hashes = new Map(objects.map(({ ref, hash }) => [formatRef(ref), hash]));
  const readsByWorkload = new Map(
    workloads.map((each) => [each, configReadsOf(each.object).filter(({ ref }) => hashes.has(formatRef(ref)))]),
  );
  const readsByConfig = Map.groupBy([...readsByWorkload.values()].flat(), ({ ref }) => formatRef(ref));
  return objects.map((each) => {
    const keys = readsByConfig.get(formatRef(each.ref))?.map(({ key }) => key);
    if (keys !== undefined) return { ...each, restart: { is: "config", keys: [...new Set(keys)].toSorted() } };
    const reads = readsByWorkload.get(each) ?? [];
    if (reads.length === 0) return each;
    const hash = sha256Hex([each.hash, ...reads.map(({ ref }) => hashes.get(formatRef(ref)))].join());
    return { ...each, hash, restart: { is: "workload", reads } };
  });
}
