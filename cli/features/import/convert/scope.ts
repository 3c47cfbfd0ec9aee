import { isBuiltInGroup } from "../../../../shared/kubernetes/built-in-groups.ts";
import { CLUSTER_SCOPED_KINDS } from "../../../../shared/kubernetes/cluster-scoped-kinds.ts";
import { apiGroupOf, groupKindOf, type KubeObject, refOf } from "../../../../shared/kubernetes/kube-object.ts";
import { SERVER_METADATA } from "../../../../shared/render/forbidden-metadata.ts";

/** Maps custom kinds to the `scope` of their CRDs. */
export type Scopes = ReadonlyMap<string, string>;

/**
 * Returns the object as the API server stores it. The old tools ask the cluster whether a kind has
 * namespaces, so their manifests may have a namespace too many, or lack one. Sites accept neither.
 */
export function asStored(object: KubeObject, fallback: string | undefined, scopes: Scopes): KubeObject {
  const kind = groupKindOf(object);
  const isClusterScoped = isBuiltIn(object)
    ? CLUSTER_SCOPED_KINDS.has(kind)
    : (scopes.get(kind) ?? (/^Cluster.|Class$/.test(object.kind) ? "Cluster" : "")) === "Cluster";
  const namespace = isClusterScoped ? undefined : refOf(object).namespace || fallback;
  const dropped = new Set<string>(["namespace", ...SERVER_METADATA]);
  const kept = Object.entries(object.metadata).filter(
    ([key, value]) => !dropped.has(key) || (value === null && key !== "namespace"),
  );
  return {
    ...object,
    metadata: {
      name: object.metadata.name,
      ...(namespace !== undefined && { namespace }),
      ...Object.fromEntries(kept),
    },
  };
}

/** Returns the custom kinds without a namespace, among objects as the API server stores them. */
export function clusterScopedKinds(objects: readonly KubeObject[]): string[] {
  return [...new Set(objects.filter((each) => refOf(each).namespace === "" && !isBuiltIn(each)).map(groupKindOf))];
}

function isBuiltIn(object: KubeObject): boolean {
  return isBuiltInGroup(apiGroupOf(object));
}
