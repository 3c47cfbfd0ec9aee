import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { isBuiltInGroup } from "../../../shared/kubernetes/built-in-groups.ts";
import { CLUSTER_SCOPED_KINDS } from "../../../shared/kubernetes/cluster-scoped-kinds.ts";
import { HEALTH_CHECKED_KINDS } from "../../../shared/kubernetes/health-checked-kinds.ts";
import {
  apiGroupOf,
  groupKindOf,
  isJsonObject,
  type KubeObject,
  objectAt,
} from "../../../shared/kubernetes/kube-object.ts";
import type { ObjectFile } from "./manifests.ts";

/** Applications often use these cluster-scoped kinds, whose definitions are in other bundles. */
const COMMON_CLUSTER_KINDS: ReadonlySet<string> = new Set([
  "ClusterAnalysisTemplate.argoproj.io",
  "ClusterExternalSecret.external-secrets.io",
  "ClusterImageCatalog.postgresql.cnpg.io",
  "ClusterIssuer.cert-manager.io",
  "ClusterPolicy.kyverno.io",
  "ClusterSecretStore.external-secrets.io",
  "GatewayClass.gateway.networking.k8s.io",
  "VolumeSnapshotClass.snapshot.storage.k8s.io",
]);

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
  const isClusterScoped = knownScopes(files, clusterScoped);
  const isNamespaced = (object: KubeObject): boolean =>
    !(isClusterScoped(object) ?? isDelegatedClusterWide(groupKindOf(object), delegatedKinds));
  return files.map((file) => {
    const { object } = file;
    if ("namespace" in object.metadata || !isNamespaced(object)) return file;
    const namespaced: KubeObject = { ...object, metadata: { ...object.metadata, namespace } };
    return { ...file, object: namespaced, bytes: Buffer.from(canonicalJson(namespaced)) };
  });
}

/** Returns true if an object has no namespace, although its kind is known to need one. */
export function lacksNamespace(files: readonly ObjectFile[]): boolean {
  const isClusterScoped = knownScopes(files, []);
  const isWellKnown = (object: KubeObject): boolean =>
    HEALTH_CHECKED_KINDS.some((kind) => kind === groupKindOf(object));
  return files.some(
    ({ object }) => !("namespace" in object.metadata) && !(isClusterScoped(object) ?? !isWellKnown(object)),
  );
}

/**
 * Removes the namespace of cluster-scoped objects, as kubectl does. A site must refuse such an
 * object, because its namespace would get it past a delegation that is limited to namespaces.
 */
export function dropClusterNamespaces(files: readonly ObjectFile[], clusterScoped: readonly string[]): ObjectFile[] {
  const isClusterScoped = knownScopes(files, clusterScoped);
  return files.map((file) => {
    const { namespace, ...metadata } = file.object.metadata;
    if (!namespace || !isClusterScoped(file.object)) return file;
    const object: KubeObject = { ...file.object, metadata };
    return { ...file, object, bytes: Buffer.from(canonicalJson(object)) };
  });
}

/** The returned function says whether an object is cluster-scoped, or undefined if nobody knows. */
function knownScopes(
  files: readonly ObjectFile[],
  clusterScoped: readonly string[],
): (object: KubeObject) => boolean | undefined {
  const scopes = new Map(files.flatMap(({ object }) => definedScope(object)));
  return (object) => {
    const kind = groupKindOf(object);
    if (isBuiltInGroup(apiGroupOf(object))) return CLUSTER_SCOPED_KINDS.has(kind);
    if (scopes.has(kind)) return scopes.get(kind) === "Cluster";
    return clusterScoped.includes(kind) || COMMON_CLUSTER_KINDS.has(kind) || undefined;
  };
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
