import { groupKindOf, type ObjectRef } from "../../shared/kubernetes/kube-object.ts";

/**
 * Kinds are applied in this order, which follows Helm's install order. Pruning uses the reverse
 * order, so webhooks are deleted before their backends, custom resources before their controllers
 * and CRDs, and namespaces last.
 */
const STAGES: readonly (readonly string[])[] = [
  [
    "Namespace",
    "CustomResourceDefinition.apiextensions.k8s.io",
    "PriorityClass.scheduling.k8s.io",
    "StorageClass.storage.k8s.io",
  ],
  [
    "NetworkPolicy.networking.k8s.io",
    "ResourceQuota",
    "LimitRange",
    "ServiceAccount",
    "ClusterRole.rbac.authorization.k8s.io",
    "Role.rbac.authorization.k8s.io",
    "ClusterRoleBinding.rbac.authorization.k8s.io",
    "RoleBinding.rbac.authorization.k8s.io",
  ],
  ["Secret", "ConfigMap", "PersistentVolume", "PersistentVolumeClaim"],
  ["Service"],
  [],
  [],
  [
    "ValidatingWebhookConfiguration.admissionregistration.k8s.io",
    "MutatingWebhookConfiguration.admissionregistration.k8s.io",
    "ValidatingAdmissionPolicyBinding.admissionregistration.k8s.io",
    "MutatingAdmissionPolicyBinding.admissionregistration.k8s.io",
    "APIService.apiregistration.k8s.io",
  ],
];
const DEFAULT_STAGE = 4;
const CUSTOM_RESOURCE_STAGE = 5;

const BY_KIND = new Map(STAGES.flatMap((kinds, stage) => kinds.map((kind): [string, number] => [kind, stage])));

export function stageOf(ref: ObjectRef): number {
  return BY_KIND.get(groupKindOf(ref)) ?? (isCustomResource(ref) ? CUSTOM_RESOURCE_STAGE : DEFAULT_STAGE);
}

/**
 * Returns true for configuration, RBAC objects, Services and everything else that is applied before
 * the workloads.
 */
export function isUsedByPods(ref: ObjectRef): boolean {
  return stageOf(ref) < DEFAULT_STAGE;
}

/** The API groups of Kubernetes itself have no dot, or end in `.k8s.io`. */
export function isCustomResource({ apiVersion }: ObjectRef): boolean {
  const [group = ""] = apiVersion.split("/");
  return group.includes(".") && !group.endsWith(".k8s.io");
}

/**
 * The API server refuses other objects until their namespace and CRD exist, so these two kinds
 * ignore the phases.
 */
export function isNamespaceOrDefinition(ref: ObjectRef): boolean {
  // The kind is compared first, because that is faster for most objects.
  if (ref.kind === "Namespace") return ref.apiVersion === "v1";
  return (
    ref.kind === "CustomResourceDefinition" && groupKindOf(ref) === "CustomResourceDefinition.apiextensions.k8s.io"
  );
}
