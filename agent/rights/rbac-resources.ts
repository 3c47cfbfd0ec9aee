import { PRIVILEGED_KIND } from "../../shared/contract/documents/root.ts";

/** Built-in namespaced kinds by API group, without those that give power over the cluster. */
const NAMESPACED: Readonly<Record<string, readonly string[]>> = {
  "": [
    "ConfigMap",
    "Endpoints",
    "LimitRange",
    "PersistentVolumeClaim",
    "Pod",
    "PodTemplate",
    "ReplicationController",
    "ResourceQuota",
    "Secret",
    "Service",
    "ServiceAccount",
  ],
  apps: ["ControllerRevision", "DaemonSet", "Deployment", "ReplicaSet", "StatefulSet"],
  autoscaling: ["HorizontalPodAutoscaler"],
  batch: ["CronJob", "Job"],
  "coordination.k8s.io": ["Lease"],
  "discovery.k8s.io": ["EndpointSlice"],
  "networking.k8s.io": ["Ingress", "NetworkPolicy"],
  policy: ["PodDisruptionBudget"],
  "resource.k8s.io": ["ResourceClaim", "ResourceClaimTemplate"],
};

interface ResourceGroup {
  group: string;
  /** The names of the group's resources. `["*"]` means all of them. */
  plurals: readonly string[];
}

/**
 * `pattern` is a kind such as `Deployment.apps`, a group such as `*.apps`, or `*`, which stands for
 * all built-in namespaced kinds.
 */
export function resourceGroups(pattern: string): ResourceGroup[] {
  if (pattern === "*")
    return Object.entries(NAMESPACED).map(([group, kinds]) => ({ group, plurals: kinds.map(plural) }));
  const dot = pattern.indexOf(".");
  const [kind, group] = dot === -1 ? [pattern, ""] : [pattern.slice(0, dot), pattern.slice(dot + 1)];
  if (kind === "*" && PRIVILEGED_KIND.test(pattern)) return [];
  if (kind !== "*") return [{ group, plurals: [plural(kind)] }];
  return [{ group, plurals: NAMESPACED[group]?.map(plural) ?? ["*"] }];
}

/**
 * Returns true if only the CRD can tell whether this kind is namespaced. A wildcard never covers
 * cluster-scoped kinds.
 */
export function mayBeClusterWide(kind: string): boolean {
  const group = kind.split(".").slice(1).join(".");
  return !kind.startsWith("*") && NAMESPACED[group] === undefined && group !== "helm.cattle.io";
}

/** Resource names are regular English plurals, except for `endpoints`. */
function plural(kind: string): string {
  const lower = kind.toLowerCase();
  if (lower === "endpoints") return lower;
  if (/[^aeiou]y$/.test(lower)) return `${lower.slice(0, -1)}ies`;
  return /(?:s|x|z|ch|sh)$/.test(lower) ? `${lower}es` : `${lower}s`;
}
