import { AGENT_NAMESPACE } from "../../shared/documents/root.ts";
import { AGENT_CONTAINER, PRESSURE_TOLERATIONS, SELINUX_LEVEL } from "../../shared/kubernetes/agent-deployment.ts";
import {
  CLAIM_LEASE,
  COPY_NAME,
  COPY_PORT,
  FAILOVER,
  FAILOVER_VARIABLE,
  NO_AGENT_LABEL,
  STATE_SECRET,
} from "../../shared/kubernetes/agent-failover.ts";
import {
  type JsonObject,
  type KubeObject,
  type ObjectRef,
  objectAt,
  objectsAt,
} from "../../shared/kubernetes/kube-object.ts";
import { AGENT_NAME } from "./agent-objects.ts";

const namespace = AGENT_NAMESPACE;
const RBAC = "rbac.authorization.k8s.io";
const DATA_DIR = "/var/lib/skerry";
const ALLOWED_NODES = {
  nodeSelectorTerms: [{ matchExpressions: [{ key: NO_AGENT_LABEL, operator: "DoesNotExist" }] }],
};

export const SHARED_VOLUME: ObjectRef = {
  apiVersion: "v1",
  kind: "PersistentVolume",
  namespace: "",
  name: "skerry-agent-nodes",
};
export const FAILOVER_CONFIG: ObjectRef = { apiVersion: "v1", kind: "ConfigMap", namespace, name: FAILOVER };
export const COPY_DAEMON_SET: ObjectRef = { apiVersion: "apps/v1", kind: "DaemonSet", namespace, name: COPY_NAME };

/** The rights come first: from its next start on, the agent does not act without them. */
export function failoverObjects(folder: string): KubeObject[] {
  const [apiVersion, metadata] = [`${RBAC}/v1`, { name: FAILOVER, namespace }];
  const write = ["get", "create", "patch"];
  const rules = [
    { apiGroups: ["coordination.k8s.io"], resources: ["leases"], resourceNames: [CLAIM_LEASE.name], verbs: write },
    { apiGroups: [""], resources: ["secrets"], resourceNames: [STATE_SECRET.name], verbs: [...write, "list", "watch"] },
    // The addresses of the copies.
    { apiGroups: [""], resources: ["pods"], verbs: ["list"] },
  ];
  const subjects = [{ kind: "ServiceAccount", name: AGENT_NAME, namespace }];
  return [
    { apiVersion, kind: "Role", metadata, rules },
    { apiVersion, kind: "RoleBinding", metadata, roleRef: { apiGroup: RBAC, kind: "Role", name: FAILOVER }, subjects },
    { apiVersion: "v1", kind: "ConfigMap", metadata, data: { [FAILOVER_VARIABLE]: folder } },
  ];
}

/** One volume, which is another folder on each node. So every Deployment of the agent fits it. */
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
  };
}

/** Null for a volume that is no folder of a node. */
export function folderOf(volume: KubeObject | null): string | null {
  const spec = objectAt(volume ?? {}, "spec");
  const path = objectAt(spec, "local")["path"] ?? objectAt(spec, "hostPath")["path"];
  return typeof path === "string" && spec["nodeAffinity"] !== undefined ? path : null;
}

export function podSpecOf(workload: KubeObject): JsonObject {
  return objectAt(objectAt(objectAt(workload, "spec"), "template"), "spec");
}

/** It has the image of the agent, which is thereby on each node before it is needed. */
export function copyDaemonSet(folder: string, agent: KubeObject): KubeObject {
  const labels = { app: COPY_NAME };
  const readinessProbe = { httpGet: { path: "/readyz", port: COPY_PORT }, periodSeconds: 5, timeoutSeconds: 10 };
  const spec = podWithFolder(folder, podSpecOf(agent), {
    args: ["copy", DATA_DIR],
    env: [{ name: "SKERRY_NODE", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } }],
    readinessProbe,
    resources: { requests: { cpu: "5m", memory: "64Mi" }, limits: { memory: "256Mi" } },
  });
  const affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: ALLOWED_NODES } };
  return {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: { name: COPY_NAME, namespace },
    spec: {
      selector: { matchLabels: labels },
      // A dead node must not hold the others back.
      updateStrategy: { type: "RollingUpdate", rollingUpdate: { maxUnavailable: "100%" } },
      template: { metadata: { labels }, spec: { ...spec, affinity } },
    },
  };
}

/** Empties the folder on one node. `like`: the spec of a Pod with the image of the agent. */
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
  };
}

function podWithFolder(folder: string, like: JsonObject, container: JsonObject): JsonObject {
  const image = objectsAt(like, "containers")[0]?.["image"] ?? "";
  const { imagePullSecrets } = like;
  return {
    serviceAccountName: AGENT_NAME,
    priorityClassName: "system-cluster-critical",
    tolerations: PRESSURE_TOLERATIONS,
    securityContext: { seLinuxOptions: { level: SELINUX_LEVEL } },
    ...(imagePullSecrets !== undefined && { imagePullSecrets }),
    containers: [
      { name: "copy", image, ...AGENT_CONTAINER, ...container, volumeMounts: [{ name: "data", mountPath: DATA_DIR }] },
    ],
    volumes: [{ name: "data", hostPath: { path: folder, type: "DirectoryOrCreate" } }],
  };
}
