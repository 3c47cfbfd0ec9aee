/** This file finds which object of one version follows which of another, and what that restarts. */

import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { formatRef, type JsonObject, type KubeObject, objectAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import { ALL_KEYS, configReadsOf, isRestartable, restartAnnotationOf } from "../../shared/render/config-readers.ts";

type Objects = ReadonlyMap<string, JsonObject>;

/** Kustomize ends the name of a generated ConfigMap or Secret with a hash of its content. */
const HASH = /(?<=^v1 (?:ConfigMap|Secret) .*)-[24-9bcdfghkmt]{10}$/;

/** Maps the name of each generated object that has a new hash to the name that it had before. */
export function formerNames(before: Objects, after: Objects): Map<string, string> {
  const onlyIn = (one: Objects, other: Objects) =>
    Map.groupBy(
      [...one.keys()].filter((name) => HASH.test(name) && !other.has(name)),
      (name) => name.replace(HASH, ""),
    );
  const gone = onlyIn(before, after);
  return new Map(
    [...onlyIn(after, before)].flatMap(
      ([stem, [name = ""]]) =>
        gone
          .get(stem)
          ?.slice(0, 1)
          .map((old) => [name, old] as const) ?? [],
    ),
  );
}

/** Gives an old object the new generated names, so that a new hash alone is no difference. */
export function withNewNames(object: JsonObject, former: ReadonlyMap<string, string>): JsonObject {
  const quoted = (name: string): string => `"${name.slice(name.indexOf("/") + 1)}"`;
  let text = JSON.stringify(object);
  for (const [name, old] of former) text = text.replaceAll(quoted(old), () => quoted(name));
  return JSON.parse(text) as JsonObject;
}

/** Says whose Pods restart for the change of an object. `all` has the new version's objects. */
export function restartNotes(before: JsonObject, after: JsonObject, all: Objects): string[] {
  if (restartsItself(after)) {
    const [from, to] = [before, after].map((object) => objectAt(objectAt(object, "spec"), "template"));
    return equalJson(from, to) ? [] : ["restarts its Pods"];
  }
  if (after["kind"] !== "ConfigMap" && after["kind"] !== "Secret") return [];
  const [oldName, name] = [before, after].map((object) => formatRef(refOf(object as KubeObject)));
  const hasChanged = (key: string): boolean => oldName !== name || !equalJson(dataOf(before, key), dataOf(after, key));
  return [...all.values()]
    .filter(restartsItself)
    .map((workload) => workload as KubeObject)
    .filter((workload) => oldName !== name || restartAnnotationOf(workload) === "true")
    .filter((workload) => configReadsOf(workload).some(({ ref, key }) => formatRef(ref) === name && hasChanged(key)))
    .map(refOf)
    .map((ref) => `restarts ${ref.kind} ${ref.namespace}/${ref.name}`);
}

/** Returns true for a workload that replaces its Pods when their template changes. */
function restartsItself(object: JsonObject): boolean {
  if (object["metadata"] === undefined || !isRestartable(refOf(object as KubeObject))) return false;
  return objectAt(objectAt(object, "spec"), "updateStrategy")["type"] !== "OnDelete";
}

function dataOf(config: JsonObject, key: string): unknown {
  const data = { ...objectAt(config, "data"), ...objectAt(config, "binaryData"), ...objectAt(config, "stringData") };
  return key === ALL_KEYS ? data : (data[key] ?? null);
}
