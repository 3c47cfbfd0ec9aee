/**
 * This file gives a chart the `.Capabilities.APIVersions` that `helm install` would read from a
 * cluster.
 */

/**
 * These are the stable kinds of Kubernetes. `Kind@33` is served from 1.33 on. Beta APIs are left
 * out, because sites with a newer Kubernetes may not have them.
 */
const BUILT_IN_KINDS: Readonly<Record<string, string>> = {
  v1: `Binding ComponentStatus ConfigMap Endpoints Event LimitRange Namespace Node PersistentVolume
    PersistentVolumeClaim Pod PodTemplate ReplicationController ResourceQuota Secret Service ServiceAccount`,
  "admissionregistration.k8s.io/v1": `MutatingAdmissionPolicy@36 MutatingAdmissionPolicyBinding@36
    MutatingWebhookConfiguration ValidatingAdmissionPolicy@30 ValidatingAdmissionPolicyBinding@30
    ValidatingWebhookConfiguration`,
  "apiextensions.k8s.io/v1": "CustomResourceDefinition",
  "apiregistration.k8s.io/v1": "APIService",
  "apps/v1": "ControllerRevision DaemonSet Deployment ReplicaSet StatefulSet",
  "authentication.k8s.io/v1": "SelfSubjectReview TokenReview",
  "authorization.k8s.io/v1":
    "LocalSubjectAccessReview SelfSubjectAccessReview SelfSubjectRulesReview SubjectAccessReview",
  "autoscaling/v1": "HorizontalPodAutoscaler",
  "autoscaling/v2": "HorizontalPodAutoscaler",
  "batch/v1": "CronJob Job",
  "certificates.k8s.io/v1": "CertificateSigningRequest ClusterTrustBundle@37 PodCertificateRequest@37",
  "coordination.k8s.io/v1": "Lease",
  "discovery.k8s.io/v1": "EndpointSlice",
  "events.k8s.io/v1": "Event",
  "flowcontrol.apiserver.k8s.io/v1": "FlowSchema PriorityLevelConfiguration",
  "networking.k8s.io/v1": "IPAddress@33 Ingress IngressClass NetworkPolicy ServiceCIDR@33",
  "node.k8s.io/v1": "RuntimeClass",
  "policy/v1": "PodDisruptionBudget",
  "rbac.authorization.k8s.io/v1": "ClusterRole ClusterRoleBinding Role RoleBinding",
  "resource.k8s.io/v1": "DeviceClass@34 DeviceTaintRule@37 ResourceClaim@34 ResourceClaimTemplate@34 ResourceSlice@34",
  "scheduling.k8s.io/v1": "PriorityClass",
  "storage.k8s.io/v1": "CSIDriver CSINode CSIStorageCapacity StorageClass VolumeAttachment VolumeAttributesClass@34",
  "storagemigration.k8s.io/v1": "StorageVersionMigration@37",
};

/**
 * Returns each `group/version` and `group/version/Kind` of a Kubernetes version such as `v1.30.0`.
 */
export function builtInApis(kubernetes: string): string[] {
  const minor = Number(kubernetes.split(".")[1]);
  return Object.entries(BUILT_IN_KINDS).flatMap(([apiVersion, list]) => {
    const kinds = list.split(/\s+/).flatMap((entry) => {
      const [kind, since = 0] = entry.split("@");
      return Number(since) <= minor ? [`${apiVersion}/${kind}`] : [];
    });
    return kinds.length === 0 ? [] : [apiVersion, ...kinds];
  });
}

/**
 * Returns the arguments for Helm. The last API is the length of the list, which
 * `withListedApisOnly` needs.
 */
export function apiArguments(kubernetes: string, others: readonly string[]): string[] {
  const builtIn = builtInApis(kubernetes);
  const length = builtIn.length + others.length + 1;
  return [builtIn.join(), ...others, String(length)].flatMap((apis) => ["--api-versions", apis]);
}

/**
 * `helm template` begins the list with every API that Kubernetes ever had, such as
 * `policy/v1beta1`, and has no option to leave them out. This function therefore rewrites a
 * template action to read only the end of the list, which `apiArguments` supplied.
 */
export function withListedApisOnly(action: string): string {
  return action.replaceAll(
    /(?<![\w.$)])(?:\$\w*)?(?:\.\w+)*\.Capabilities\.APIVersions\b/g,
    (list) => `(slice ${list} (sub (len ${list}) (atoi (last ${list}))))`,
  );
}
