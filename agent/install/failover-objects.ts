import type {
  RbacV1Subject,
  V1Affinity,
  V1ConfigMap,
  V1DaemonSet,
  V1NodeSelector,
  V1PersistentVolume,
  V1Pod,
  V1PolicyRule,
  V1Probe,
  V1Role,
  V1RoleBinding,
  V1Toleration,
} from "@kubernetes/client-node";
import { AGENT_NAMESPACE } from "../../shared/contract/documents/root.ts";
import { AGENT_CONTAINER, PRESSURE_TOLERATIONS, SELINUX_LEVEL } from "../../shared/kubernetes/agent-deployment.ts";
import {
  COPY_NAME,
  COPY_PORT,
  FAILOVER,
  FAILOVER_LEASE,
  FAILOVER_VARIABLE,
  NO_AGENT_LABEL,
  STATE_SECRET,
} from "../../shared/kubernetes/agent-failover.ts";
import type { AsJson, Container, Metadata, PodSpec } from "../../shared/kubernetes/api-types.ts";
import { type JsonObject, type KubeObject, type ObjectRef, objectAt } from "../../shared/kubernetes/kube-object.ts";
import { AGENT_NAME } from "./agent-objects.ts";

const namespace = AGENT_NAMESPACE;
const RBAC = "rbac.authorization.k8s.io";
const DATA_DIR = "/var/lib/skerry";
const ALLOWED_NODES = {
  nodeSelectorTerms: [{ matchExpressions: [{ key: NO_AGENT_LABEL, operator: "DoesNotExist" }] }],
} satisfies AsJson<V1NodeSelector>;

export const SHARED_VOLUME: ObjectRef = {
  apiVersion: "v1",
  kind: "PersistentVolume",
  namespace: "",
  name: "skerry-agent-nodes",
};
export const FAILOVER_CONFIG: ObjectRef = { apiVersion: "v1", kind: "ConfigMap", namespace, name: FAILOVER };
export const COPY_DAEMON_SET: ObjectRef = { apiVersion: "apps/v1", kind: "DaemonSet", namespace, name: COPY_NAME };

/**
 * The RBAC objects come before the ConfigMap. Once the ConfigMap exists, an agent that starts
 * cannot act without these permissions.
 */
export function failoverObjects(folder: string): KubeObject[] {
  const apiVersion = `${RBAC}/v1`;
  const metadata = { name: FAILOVER, namespace } satisfies Metadata;
  const write = ["get", "create", "patch"];
  const rules = [
    { apiGroups: ["coordination.k8s.io"], resources: ["leases"], resourceNames: [FAILOVER_LEASE.name], verbs: write },
    { apiGroups: [""], resources: ["secrets"], resourceNames: [STATE_SECRET.name], verbs: [...write, "list", "watch"] },
    // The Pods are listed to find the addresses of the copies.
    { apiGroups: [""], resources: ["pods"], verbs: ["list"] },
  ] satisfies AsJson<V1PolicyRule>[];
  const subjects = [{ kind: "ServiceAccount", name: AGENT_NAME, namespace }] satisfies AsJson<RbacV1Subject>[];
  return [
    { apiVersion, kind: "Role", metadata, rules } satisfies AsJson<V1Role>,
    {
      apiVersion,
      kind: "RoleBinding",
      metadata,
      roleRef: { apiGroup: RBAC, kind: "Role", name: FAILOVER },
      subjects,
    } satisfies AsJson<V1RoleBinding>,
    {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata,
      data: { [FAILOVER_VARIABLE]: folder },
    } satisfies AsJson<V1ConfigMap>,
  ];
}

/**
 * This one volume is a separate folder on each node, so every Deployment of the agent can use it
 * anywhere.
 */
export function sharedVolume(folder: string): KubeObject {
  return {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: SHARED_VOLUME.name },
    spec: {
      capacity: { storage: "2Gi" },
      accessModes: ["ReadWriteOnce"],
      persistentVolumeReclaimPolicy: "Retain",
      storageClassName: "",
      hostPath: { path: folder, type: "DirectoryOrCreate" },
      nodeAffinity: { required: ALLOWED_NODES },
    },
  } satisfies AsJson<V1PersistentVolume>;
}

/** Returns null if the volume is not a folder on a node. */
export function folderOf(volume: KubeObject | null): string | null {
  const spec = objectAt(volume ?? {}, "spec");
  const path = objectAt(spec, "local")["path"] ?? objectAt(spec, "hostPath")["path"];
  return typeof path === "string" && spec["nodeAffinity"] !== undefined ? path : null;
}

export function podSpecOf(workload: KubeObject): JsonObject {
  return objectAt(objectAt(objectAt(workload, "spec"), "template"), "spec");
}

/** The DaemonSet uses the agent's image, so that the image is on each node before it is needed. */
export function copyDaemonSet(folder: string, agent: KubeObject): KubeObject {
  const labels = { app: COPY_NAME };
  const readinessProbe = {
    httpGet: { path: "/readyz", port: COPY_PORT },
    periodSeconds: 5,
    timeoutSeconds: 10,
  } satisfies AsJson<V1Probe>;
  const spec = podWithFolder(folder, podSpecOf(agent), {
    args: ["copy", DATA_DIR],
    env: [{ name: "SKERRY_NODE", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }],
    readinessProbe,
    resources: { requests: { cpu: "5m", memory: "64Mi" }, limits: { memory: "256Mi" } },
  });
  const affinity = {
    nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: ALLOWED_NODES },
  } satisfies AsJson<V1Affinity>;
  return {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: { name: COPY_NAME, namespace },
    spec: {
      selector: { matchLabels: labels },
      // A dead node must not block the update of the other nodes.
      updateStrategy: { type: "RollingUpdate", rollingUpdate: { maxUnavailable: "100%" } },
      template: { metadata: { labels }, spec: { ...spec, affinity } },
    },
  } satisfies AsJson<V1DaemonSet>;
}

/** This Pod empties the folder on one node. `like` is the spec of a Pod with the agent's image. */
export function erasePod(folder: string, like: JsonObject, node: string, number: number): KubeObject {
  const script = `for (const name of fs.readdirSync("${DATA_DIR}")) fs.rmSync("${DATA_DIR}/" + name, { recursive: true })`;
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: `skerry-erase-${number}`, namespace },
    spec: {
      ...podWithFolder(folder, like, { command: ["node", "-e", script] }),
      nodeName: node,
      restartPolicy: "Never",
    },
  } satisfies AsJson<V1Pod>;
}

function podWithFolder(folder: string, like: JsonObject, container: Partial<Container>): PodSpec {
  const { containers, imagePullSecrets } = like as Partial<PodSpec>;
  const image = containers?.[0]?.image ?? "";
  return {
    serviceAccountName: AGENT_NAME,
    priorityClassName: "system-cluster-critical",
    tolerations: PRESSURE_TOLERATIONS as AsJson<V1Toleration>[],
    securityContext: { seLinuxOptions: { level: SELINUX_LEVEL } },
    ...(imagePullSecrets !== undefined && ({ imagePullSecrets } satisfies Partial<PodSpec>)),
    containers: [
      { name: "copy", image, ...AGENT_CONTAINER, ...container, volumeMounts: [{ name: "data", mountPath: DATA_DIR }] },
    ],
    volumes: [{ name: "data", hostPath: { path: folder, type: "DirectoryOrCreate" } }],
  };
}
