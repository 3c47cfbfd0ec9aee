import type { V1Deployment, V1PodAffinityTerm, V1Toleration } from "@kubernetes/client-node";
import { AGENT_NAMESPACE } from "../contract/documents/root.ts";
import { FAILOVER } from "./agent-failover.ts";
import type { AsJson, Container } from "./api-types.ts";
import type { KubeObject, ObjectRef } from "./kube-object.ts";

type Toleration = AsJson<V1Toleration>;

/**
 * The name of the Deployment that `skerry-agent install` creates. It is also the label on the Pods
 * of all agents.
 */
export const FIRST_DEPLOYMENT = "skerry-agent";
/** This environment variable tells an agent the name of its Deployment. */
export const DEPLOYMENT_VARIABLE = "SKERRY_DEPLOYMENT";
/**
 * This environment variable holds the address of the cluster's DNS server. It comes from the
 * ConfigMap `skerry-dns`.
 */
export const DNS_VARIABLE = "SKERRY_CLUSTER_DNS";

/** The ConfigMap and the Secret with this name have the network settings of the installation. */
export const PROXY_OBJECTS = "skerry-proxy";

/** A node that is short of disk space or memory needs its agent most. */
export const PRESSURE_TOLERATIONS = ["disk", "memory", "pid"].map(
  (resource): Toleration => ({
    key: `node.kubernetes.io/${resource}-pressure`,
    operator: "Exists",
    effect: "NoSchedule",
  }),
);

/** With Kubernetes' default tolerations, the Pod would stay on a dead node for 5 minutes. */
const DEAD_NODE_TOLERATIONS = ["not-ready", "unreachable"].map(
  (state): Toleration => ({
    key: `node.kubernetes.io/${state}`,
    operator: "Exists",
    effect: "NoExecute",
    tolerationSeconds: 20,
  }),
);

/** The settings that every container with the agent's image shares. */
export const AGENT_CONTAINER = {
  // The container must start without a network, even if its image has the tag `latest`.
  imagePullPolicy: "IfNotPresent",
  terminationMessagePolicy: "FallbackToLogsOnError",
  securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ["ALL"] } },
} satisfies Partial<Container>;

const LABELS = { app: "skerry-agent" };
/**
 * Without a fixed level, each Pod gets a random level and relabels the volume with it, so a new
 * agent would lock the old agent out. Any two categories work, but all versions must use the same
 * two.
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

/** Returns the version in a name from `deploymentNameOf` without its suffix, or else null. */
export function agentVersionOf(deployment: string): string | null {
  const numbers = /^-v?(\d+)-(\d+)-(\d+)/.exec(deployment.slice(FIRST_DEPLOYMENT.length));
  return numbers?.slice(1).join(".") ?? null;
}

/**
 * Builds an agent's Deployment. All versions share the service account, configuration, credentials
 * and volume that `skerry-agent install` created.
 */
export function agentDeployment({ name, image }: { name: string; image: string }): KubeObject {
  const isFirst = name === FIRST_DEPLOYMENT;
  const labels = isFirst ? LABELS : { ...LABELS, deployment: name };
  // During an upgrade, two agents share the data folder on one node. The affinity is only
  // preferred, because a Pod on a dead node also counts, and it stays until that node returns.
  const sameNode = {
    topologyKey: "kubernetes.io/hostname",
    labelSelector: { matchLabels: LABELS },
  } satisfies AsJson<V1PodAffinityTerm>;
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name, namespace: AGENT_NAMESPACE },
    spec: {
      replicas: 1,
      strategy: { type: "Recreate" },
      // Kubernetes' deadline is disabled in favour of the bundle's, which restarts while no agent
      // can reach the hub.
      progressDeadlineSeconds: 2 ** 31 - 1,
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: {
          serviceAccountName: "skerry-agent",
          priorityClassName: "system-cluster-critical",
          tolerations: [...PRESSURE_TOLERATIONS, ...DEAD_NODE_TOLERATIONS],
          // The Pod uses the node's DNS servers. `shared/http/cluster-dns.ts` explains why.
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
                { configMapRef: { name: PROXY_OBJECTS, optional: true } },
                { secretRef: { name: PROXY_OBJECTS, optional: true } },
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
                  // This Secret holds the join file, if the site joined with one.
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
  } satisfies AsJson<V1Deployment>;
}

/** Returns the command line that runs one of the agent's commands in its Pod. */
export function inAgentPod(command: string): string {
  return `kubectl -n skerry-system exec svc/skerry-agent -- skerry-agent ${command} --config /etc/skerry/agent.yaml`;
}
