/**
 * Some kinds have a list in their status, in which each controller writes its own entries. A
 * controller never removes the entries of another, and often leaves its own behind when the object
 * no longer concerns it. These functions pick the entries that are about the object as it is now.
 */

import { type JsonObject, type KubeObject, objectAt, objectsAt } from "../kubernetes/kube-object.ts";
import { generationIn } from "./conditions.ts";

/** Returns the entries for the parents that a route of the Gateway API names. */
export function routeEntries(route: KubeObject): JsonObject[] {
  const entries = entriesIn(route, "parents");
  const parents = objectsAt(objectAt(route, "spec"), "parentRefs");
  // A route without parents can still attach to the cluster's default Gateways.
  if (parents.length === 0) return withoutReplaced(entries, route);
  return parents.flatMap((parent) => {
    const ofParent = entries.filter((entry) => isSameParent(objectAt(entry, "parentRef"), parent, route));
    // A Gateway keeps its name when it moves to another controller.
    return withoutReplaced(ofParent, route);
  });
}

/** A policy names a Service, so its spec does not tell which Gateways use it. */
export function policyEntries(policy: KubeObject): JsonObject[] {
  return withoutReplaced(entriesIn(policy, "ancestors"), policy);
}

export function listenerEntries(gateway: KubeObject): JsonObject[] {
  const names = new Set(objectsAt(objectAt(gateway, "spec"), "listeners").map(({ name }) => name));
  return entriesIn(gateway, "listeners").filter(({ name }) => names.has(name));
}

/**
 * The Prometheus operator writes these entries only if it is configured to, and only while a
 * Prometheus selects the object. So an outdated entry may never be written again.
 */
export function bindingEntries(monitor: KubeObject): JsonObject[] {
  return entriesIn(monitor, "bindings").filter((entry) => isCurrent(entry, monitor));
}

/** Returns a text such as ` (Gateway web)`, or an empty text if the entry names no parent. */
export function describeParent(entry: JsonObject): string {
  const { kind = "Gateway", name } = objectAt(entry, "parentRef" in entry ? "parentRef" : "ancestorRef");
  return typeof name === "string" ? ` (${String(kind)} ${name})` : "";
}

function entriesIn(object: KubeObject, list: string): JsonObject[] {
  return objectsAt(objectAt(object, "status"), list);
}

/** Outdated entries count only until a controller has processed the current generation. */
function withoutReplaced(entries: JsonObject[], object: KubeObject): JsonObject[] {
  const current = entries.filter((entry) => isCurrent(entry, object));
  return current.length > 0 ? current : entries;
}

function isCurrent(entry: JsonObject, { metadata }: KubeObject): boolean {
  const generation = generationIn(metadata, "generation") ?? 0;
  const conditions = objectsAt(entry, "conditions");
  return conditions.some((each) => (generationIn(each, "observedGeneration") ?? generation) >= generation);
}

/** Controllers differ in which of the optional fields they repeat in the status. */
function isSameParent(reported: JsonObject, wanted: JsonObject, { metadata }: KubeObject): boolean {
  const defaults = { group: "gateway.networking.k8s.io", kind: "Gateway", namespace: metadata["namespace"], name: "" };
  const isSameObject = Object.entries(defaults).every(
    ([field, fallback]) => (reported[field] ?? fallback) === (wanted[field] ?? fallback),
  );
  const differsIn = (field: string): boolean =>
    field in reported && field in wanted && reported[field] !== wanted[field];
  return isSameObject && !differsIn("sectionName") && !differsIn("port");
}
