import type {
  V1ClusterRoleBinding,
  V1EnvVar,
  V1Job,
  V1Namespace,
  V1Secret,
  V1ServiceAccount,
  V1Toleration,
  V1Volume,
  V1VolumeMount,
} from "@kubernetes/client-node";
import { AGENT_NAMESPACE } from "../../shared/contract/documents/root.ts";
import { AGENT_CONTAINER } from "../../shared/kubernetes/agent-deployment.ts";
import type { AsJson, Container, Metadata, PodSpec } from "../../shared/kubernetes/api-types.ts";
import type { KubeObject, ObjectRef } from "../../shared/kubernetes/kube-object.ts";

const NAME = "skerry-install";
/**
 * The installer does not run in the agent's namespace. Bundles may start Pods there, and could then
 * use the installer's service account.
 */
const NAMESPACE = "kube-system";
const JOIN_FOLDER = "/etc/skerry-install";
/**
 * The Job retries without limit, because the machine may have no network for weeks after its first
 * start.
 */
const RETRIES = 2 ** 31 - 1;
/**
 * On a machine that was cloned from a disk image, the Pod may first be scheduled to the old node.
 */
const DEAD_NODE = {
  key: "node.kubernetes.io/unreachable",
  operator: "Exists",
  effect: "NoExecute",
  tolerationSeconds: 0,
} satisfies AsJson<V1Toleration>;

/** This variable is set when the installer runs in the Job. */
export const JOB_VARIABLE = "SKERRY_INSTALL_JOB";
export const INSTALLER_BINDING: ObjectRef = {
  apiVersion: "rbac.authorization.k8s.io/v1",
  kind: "ClusterRoleBinding",
  namespace: "",
  name: NAME,
};
export const INSTALLER_OBJECTS: readonly ObjectRef[] = [
  { apiVersion: "batch/v1", kind: "Job", namespace: NAMESPACE, name: NAME },
  { apiVersion: "v1", kind: "Secret", namespace: NAMESPACE, name: NAME },
  { apiVersion: "v1", kind: "ServiceAccount", namespace: NAMESPACE, name: NAME },
];

/**
 * Builds the manifest for the auto-deploy folder of k3s. k3s applies that folder again at each
 * start, so the manifest must not contain the agent, which upgrades itself.
 *
 * Instead, a Job installs an agent if there is none, and then deletes itself and its permissions.
 * The Job runs at each start of k3s, and repeatedly while k3s cannot apply another file of the
 * folder.
 */
export function k3sManifest({
  joinFile,
  image,
  args,
  proxy,
  hostFolders = [],
}: {
  joinFile: string;
  image: string;
  args: string[];
  proxy: Readonly<Record<string, string>>;
  /** Folders of the node in which the installer writes. */
  hostFolders?: readonly string[];
}): KubeObject[] {
  const metadata = { name: NAME, namespace: NAMESPACE } satisfies Metadata;
  const rbac = "rbac.authorization.k8s.io";
  const container = {
    name: "install",
    image,
    args: ["install", "--if-missing", "--join", `${JOIN_FOLDER}/join.yaml`, "--image", image, ...args],
    ...AGENT_CONTAINER,
    env: [
      { name: JOB_VARIABLE, value: "1" },
      { name: "SKERRY_NODE", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } },
      // These values come from the Secret, because the address of a proxy can contain a password.
      ...Object.keys(proxy).map(
        (name): AsJson<V1EnvVar> => ({ name, valueFrom: { secretKeyRef: { name: NAME, key: name } } }),
      ),
    ],
    volumeMounts: [
      { name: "join", mountPath: JOIN_FOLDER, readOnly: true },
      ...hostFolders.map((mountPath, index): AsJson<V1VolumeMount> => ({ name: `node-${index}`, mountPath })),
    ],
  } satisfies Container;
  const secrets = Object.entries({ "join.yaml": joinFile, ...proxy });
  const data = Object.fromEntries(secrets.map(([key, text]) => [key, Buffer.from(text).toString("base64")]));
  return [
    {
      apiVersion: "v1",
      kind: "Namespace",
      metadata: { name: AGENT_NAMESPACE, labels: { "pod-security.kubernetes.io/enforce": "privileged" } },
    } satisfies AsJson<V1Namespace>,
    { apiVersion: "v1", kind: "ServiceAccount", metadata } satisfies AsJson<V1ServiceAccount>,
    {
      apiVersion: `${rbac}/v1`,
      kind: "ClusterRoleBinding",
      metadata: { name: NAME },
      roleRef: { apiGroup: rbac, kind: "ClusterRole", name: "cluster-admin" },
      subjects: [{ kind: "ServiceAccount", ...metadata }],
    } satisfies AsJson<V1ClusterRoleBinding>,
    { apiVersion: "v1", kind: "Secret", metadata, data } satisfies AsJson<V1Secret>,
    {
      apiVersion: "batch/v1",
      kind: "Job",
      metadata,
      spec: {
        backoffLimit: RETRIES,
        template: {
          spec: {
            serviceAccountName: NAME,
            restartPolicy: "OnFailure",
            dnsPolicy: "Default",
            tolerations: [DEAD_NODE],
            containers: [container],
            volumes: [
              { name: "join", secret: { secretName: NAME } },
              ...hostFolders.map(
                (path, index): AsJson<V1Volume> => ({
                  name: `node-${index}`,
                  hostPath: { path, type: "DirectoryOrCreate" },
                }),
              ),
            ],
            // With SELinux, only this type may write to the node.
            ...(hostFolders.length > 0 &&
              ({ securityContext: { seLinuxOptions: { type: "spc_t" } } } satisfies Partial<PodSpec>)),
          },
        },
      },
    } satisfies AsJson<V1Job>,
  ];
}
