import { AGENT_NAMESPACE } from "../documents/root.ts";
import { FAILOVER } from "./agent-failover.ts";
import type { JsonObject, KubeObject, ObjectRef } from "./kube-object.ts";

/** The Deployment that `skerry-agent install` makes, and the label of the pods of all agents. */
export const FIRST_DEPLOYMENT = "skerry-agent";
/** In this variable an agent learns the name of its Deployment. */
export const DEPLOYMENT_VARIABLE = "SKERRY_DEPLOYMENT";
/** The address of the cluster's DNS server, from the ConfigMap `skerry-dns`. */
export const DNS_VARIABLE = "SKERRY_CLUSTER_DNS";

/** A node that is short of disk space or memory needs its agent most. */
export const PRESSURE_TOLERATIONS: JsonObject[] = ["disk", "memory", "pid"].map((resource) => ({
  key: `node.kubernetes.io/${resource}-pressure`,
  operator: "Exists",
  effect: "NoSchedule",
}));

/** Kubernetes' default keeps a Pod on a dead node for 5 minutes. */
const DEAD_NODE_TOLERATIONS: JsonObject[] = ["not-ready", "unreachable"].map((state) => ({
  key: `node.kubernetes.io/${state}`,
  operator: "Exists",
  effect: "NoExecute",
  tolerationSeconds: 20,
}));

/** For every container with the image of the agent. */
export const AGENT_CONTAINER: JsonObject = {
  // Also an image with the tag `latest` must start without a network.
  imagePullPolicy: "IfNotPresent",
  terminationMessagePolicy: "FallbackToLogsOnError",
  securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ["ALL"] } },
};

const LABELS = { app: "skerry-agent" };
/**
 * Without a level, each Pod gets a random one and labels the volume with it: a new agent would lock
 * the old one out. Any two categories work, but all versions must have the same.
 */
export const SELINUX_LEVEL = "s0:c517,c843";

export function agentDeploymentRef(name: string): ObjectRef {
  return { apiVersion: "apps/v1", kind: "Deployment", namespace: AGENT_NAMESPACE, name };
}

export function isAgentDeployment({ apiVersion, kind, namespace, name }: ObjectRef): boolean {
  if (apiVersion !== "apps/v1" || kind !== "Deployment" || namespace !== AGENT_NAMESPACE) return false;
  return name === FIRST_DEPLOYMENT || name.startsWith(`${FIRST_DEPLOYMENT}-`);
}

/** Each version has its own Deployment, so that the old agent runs until the new one is proven. */
export function deploymentNameOf(version: string): string {
  return `${FIRST_DEPLOYMENT}-${version.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-")}`;
}

/**
 * The Deployment of an agent. Its service account, configuration, credentials and volume are those
 * that `skerry-agent install` made, for all versions the same.
 */
export function agentDeployment({ name, image }: { name: string; image: string }): KubeObject {
  const isFirst = name === FIRST_DEPLOYMENT;
  const labels = isFirst ? LABELS : { ...LABELS, deployment: name };
  // Two agents share the data folder of one node for a while. This is only preferred, because the
  // Pod on a dead node counts, too, and stays until that node returns.
  const sameNode = { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: LABELS } };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name, namespace: AGENT_NAMESPACE },
    spec: {
      replicas: 1,
      strategy: { type: "Recreate" },
      // Only the deadline of the bundle counts: it starts again while no agent reaches the hub.
      progressDeadlineSeconds: 2 ** 31 - 1,
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: {
          serviceAccountName: "skerry-agent",
          priorityClassName: "system-cluster-critical",
          tolerations: [...PRESSURE_TOLERATIONS, ...DEAD_NODE_TOLERATIONS],
          // The DNS servers of the node: see `cluster-dns.ts`.
          dnsPolicy: "Default",
          securityContext: { seLinuxOptions: { level: SELINUX_LEVEL } },
          affinity: {
            podAffinity: {
              preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: sameNode }],
            },
          },
          containers: [
            {
              name: "agent",
              image,
              ...AGENT_CONTAINER,
              env: [
                { name: DEPLOYMENT_VARIABLE, value: name },
                { name: "SKERRY_NODE", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } },
              ],
              envFrom: [
                // HTTPS_PROXY and the like, where the site has a proxy.
                { configMapRef: { name: "skerry-proxy", optional: true } },
                { configMapRef: { name: "skerry-dns", optional: true } },
                { configMapRef: { name: FAILOVER, optional: true } },
              ],
              ports: [{ name: "page", containerPort: 9464 }],
              livenessProbe: {
                httpGet: { path: "/livez", port: "page" },
                periodSeconds: 30,
                timeoutSeconds: 10,
                failureThreshold: 5,
              },
              readinessProbe: { httpGet: { path: "/readyz", port: "page" }, periodSeconds: 10, timeoutSeconds: 10 },
              resources: { requests: { cpu: "20m", memory: "128Mi" }, limits: { memory: "512Mi" } },
              volumeMounts: [
                { name: "config", mountPath: "/etc/skerry", readOnly: true },
                { name: "sources", mountPath: "/etc/skerry-sources", readOnly: true },
                { name: "data", mountPath: "/var/lib/skerry" },
              ],
            },
          ],
          volumes: [
            {
              name: "config",
              projected: {
                sources: [
                  { configMap: { name: "skerry-agent" } },
                  // The join file, where the site joined with one.
                  { secret: { name: "skerry-join", optional: true } },
                ],
              },
            },
            { name: "sources", secret: { secretName: "skerry-sources", optional: true } },
            { name: "data", persistentVolumeClaim: { claimName: "skerry-agent" } },
          ],
        },
      },
    },
  };
}
