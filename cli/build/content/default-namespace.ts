import { canonicalJson } from "../../../shared/documents/canonical-json.ts";
import { isBuiltInGroup } from "../../../shared/kubernetes/built-in-groups.ts";
import { CLUSTER_SCOPED_KINDS } from "../../../shared/kubernetes/cluster-scoped-kinds.ts";
import {
  apiGroupOf,
  groupKindOf,
  isJsonObject,
  type KubeObject,
  objectAt,
} from "../../../shared/kubernetes/kube-object.ts";
import type { ObjectFile } from "./manifests.ts";

/**
 * Adds the namespace to namespaced objects without one, as `helm install --namespace` does. If the
 * bundle has the definition of a custom kind, that says whether the kind is namespaced. Otherwise
 * `clusterScoped` from bundle.yaml says so, or `delegatedKinds`, because the root must name
 * cluster-scoped kinds without a wildcard.
 */
export function setDefaultNamespace(
  files: readonly ObjectFile[],
  namespace: string,
  delegatedKinds: readonly string[] = [],
  clusterScoped: readonly string[] = [],
): ObjectFile[] {
  const scopes = new Map(files.flatMap(({ object }) => definedScope(object)));
  const isNamespaced = (object: KubeObject): boolean => {
    const kind = groupKindOf(object);
    const group = apiGroupOf(object);
    if (isBuiltInGroup(group)) return !CLUSTER_SCOPED_KINDS.has(kind);
    const scope = scopes.get(kind);
    if (scope !== undefined) return scope === "Namespaced";
    return !clusterScoped.includes(kind) && !isDelegatedClusterWide(kind, delegatedKinds);
  };
  return files.map((file) => {
    const { object } = file;
    if ("namespace" in object.metadata || !isNamespaced(object)) return file;
    const namespaced: KubeObject = { ...object, metadata: { ...object.metadata, namespace } };
    return { ...file, object: namespaced, bytes: Buffer.from(canonicalJson(namespaced)) };
  });
}

/**
 * If a wildcard also allows the kind, the root names it only because it is cluster-scoped. Without
 * a wildcard, the kind's name is the only hint.
 */
function isDelegatedClusterWide(kind: string, delegatedKinds: readonly string[]): boolean {
  if (!delegatedKinds.includes(kind)) return false;
  const hasWildcard = delegatedKinds.some((pattern) => pattern.startsWith("*") && kind.endsWith(pattern.slice(1)));
  return hasWildcard || /^Cluster|Class\./.test(kind);
}

/** Returns the kind and the scope that a CRD defines, and nothing for other objects. */
export function definedScope(object: KubeObject): [string, string][] {
  if (groupKindOf(object) !== "CustomResourceDefinition.apiextensions.k8s.io") return [];
  const { group, scope, names } = objectAt(object, "spec");
  return isJsonObject(names) ? [[`${String(names["kind"])}.${String(group)}`, String(scope)]] : [];
}
