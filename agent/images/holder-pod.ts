import type { V1ConfigMap, V1OwnerReference, V1Pod, V1Volume } from "@kubernetes/client-node";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { type JsonObject, type KubeObject, objectAt, objectsAt } from "../../shared/kubernetes/kube-object.ts";
import type { AsJson, Container, Metadata, PodSpec } from "../kube/api-types.ts";
import { condition } from "../observe/conditions.ts";
import { holderPrograms } from "./holder-programs.ts";
import type { RegistryLogin, WorkloadImages } from "./needed-images.ts";
import { type ClusterNode, MIRROR_PORT, mayRunOn } from "./nodes.ts";

/**
 * A holder is a Pod that makes the kubelet pull images, and keeps them in use, so that garbage
 * collection leaves them. It runs no code of these images: each container runs a `sleep` of the
 * agent. It keeps the agent's image, too.
 */

/**
 * `agent-first`: the programs are in a ConfigMap. A first container from the agent's image ends at
 * once, which shows that Pods start there: during a long pull, the kubelet reports nothing.
 * `agent-last`: the same for a node that cannot pull the agent's image. Nothing waits for that.
 * `busybox`: without a ConfigMap, the first container copies busybox into an emptyDir.
 */
export type HolderForm = "agent-first" | "agent-last" | "busybox";

/** Its value is the name of the bundle. */
export const HOLDER_LABEL = "skerry.dev/holder";

/** The images as the agent named them. A webhook may point the containers to a mirror. */
const IMAGES_ANNOTATION = "skerry.dev/images";

export interface Holder {
  /** Follows from all other fields, so versions with the same images share a holder. */
  name: string;
  bundle: string;
  namespace: string;
  node: ClusterNode;
  images: readonly string[];
  login: RegistryLogin;
  agentImage: string;
  form: HolderForm;
  /** By image: its twin, which brings the layers that the agent has rebuilt from deltas. */
  twins?: ReadonlyMap<string, string>;
}

/** One for each node, namespace and login. */
export function holdersFor(
  bundle: string,
  workloads: readonly WorkloadImages[],
  nodes: readonly ClusterNode[],
  agentImage: string,
  formOf: (namespace: string, node: ClusterNode) => HolderForm,
): Holder[] {
  const groups = new Map<string, Omit<Holder, "name">>();
  for (const { namespace, images: own, placement, login } of workloads) {
    for (const node of nodes.filter((candidate) => mayRunOn(placement, candidate))) {
      const key = JSON.stringify([
        node.uid,
        namespace,
        login.account,
        login.secrets,
        login.bundled.map(({ hash }) => hash),
      ]);
      const images = [...new Set([...(groups.get(key)?.images ?? []), ...own])].toSorted();
      groups.set(key, { bundle, namespace, node, images, login, agentImage, form: formOf(namespace, node) });
    }
  }
  return [...groups].map(([key, holder]) => {
    const hash = sha256Hex(Buffer.from(JSON.stringify([bundle, key, holder.images, agentImage, holder.form])));
    return { ...holder, name: `skerry-images-${bundle.slice(0, 36)}-${hash.slice(0, 12)}` };
  });
}

/** The containers of a Pod cannot change, so this is another holder. */
export function withTwins(holder: Holder, twins: ReadonlyMap<string, string>): Holder {
  if (twins.size === 0) return holder;
  const hash = sha256Hex(Buffer.from(JSON.stringify([holder.name, ...twins])));
  return { ...holder, twins, name: holder.name.replace(/\w{12}$/, hash.slice(0, 12)) };
}

/** It passes Pod Security `restricted`. */
export function holderPod(holder: Holder): KubeObject {
  const { name, bundle, namespace, node, images, login, agentImage, form, twins } = holder;
  const container = (own: Pick<Container, "name" | "image" | "command">): Container => ({
    ...own,
    imagePullPolicy: "IfNotPresent",
    workingDir: "/",
    // A LimitRange would add requests, for which the kubelet would evict other Pods.
    resources: { requests: { cpu: "0", memory: "0" } },
    securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ["ALL"] } },
    volumeMounts: [{ name: "skerry", mountPath: "/.skerry" }],
  });
  const [sleep, exit] = [
    ["/.skerry/sleep", "2147483647"],
    form === "busybox" ? ["/.skerry/sleep", "0"] : ["/.skerry/true"],
  ];
  const copy = ["/usr/bin/busybox", "cp", "-f", "/usr/bin/busybox", "/.skerry/sleep"];
  const ofAgent = (command: string[]) => [container({ name: "image-0", image: agentImage, command })];
  // In memory, so that it starts on a full disk, too.
  const volume: Omit<AsJson<V1Volume>, "name"> = form === "busybox"
    ? { emptyDir: { medium: "Memory" } }
    : { configMap: { name, defaultMode: 0o555 } };
  const secrets = [...login.secrets, ...login.bundled.map((_, index) => `${name}-${index}`)];
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name,
      namespace,
      labels: { [HOLDER_LABEL]: bundle, "sidecar.istio.io/inject": "false" },
      annotations: {
        "linkerd.io/inject": "disabled",
        [IMAGES_ANNOTATION]: [agentImage, ...images].join(" "),
      },
      // `kubectl drain` refuses Pods without a controller.
      ownerReferences: [{ apiVersion: "v1", kind: "Node", name: node.name, uid: node.uid, controller: true }],
    },
    spec: {
      nodeName: node.name,
      tolerations: [{ operator: "Exists" }],
      // Under disk pressure the kubelet evicts all other Pods, and then deletes their images.
      priorityClassName: "system-cluster-critical",
      serviceAccountName: login.account,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      terminationGracePeriodSeconds: 1,
      ...(secrets.length > 0 &&
        ({ imagePullSecrets: secrets.map((secret) => ({ name: secret })) } satisfies Partial<PodSpec>)),
      securityContext: {
        runAsNonRoot: true,
        runAsUser: 65532,
        runAsGroup: 65532,
        seccompProfile: { type: "RuntimeDefault" },
      },
      volumes: [{ name: "skerry", ...volume }],
      initContainers: [
        ...(form === "agent-last" ? [] : ofAgent(form === "busybox" ? copy : exit)),
        ...images.flatMap((image, index) => {
          const twin = twins?.get(image);
          return twin === undefined ? [] : container({ name: `twin-${index + 1}`, image: twin, command: exit });
        }),
      ],
      containers: [
        ...images.map((image, index) => container({ name: `image-${index + 1}`, image, command: sleep })),
        ...(form === "agent-last" ? ofAgent(sleep) : []),
      ],
    },
  } satisfies AsJson<V1Pod>;
}

/**
 * Its programs, and copies of the version's pull secrets. Kubernetes deletes them with the Pod of
 * this UID.
 */
export function holderParts({ name, namespace, node, login, form }: Holder, uid: string): KubeObject[] {
  const ownerReferences = [{ apiVersion: "v1", kind: "Pod", name, uid }] satisfies AsJson<V1OwnerReference>[];
  const secrets = login.bundled.map(({ object, opened }, index) => ({
    ...(opened?.reveal() ?? object),
    metadata: { name: `${name}-${index}`, namespace, ownerReferences } satisfies Metadata,
  }));
  if (form === "busybox") return secrets;
  const metadata = { name, namespace, ownerReferences } satisfies Metadata;
  // The Pod starts once it has the ConfigMap, so the secrets come first.
  return [
    ...secrets,
    {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata,
      binaryData: holderPrograms(node.platform),
    } satisfies AsJson<V1ConfigMap>,
  ];
}

/** Why the kubelet could not pull an image. */
export interface PullError {
  message: string;
  /** The registry has answered, so a better link would not help. */
  isRefusal: boolean;
  /** containerd has reported the answer of the agent, and not that of the registry. */
  isHidden?: true;
  /** A "not found" that another pull must confirm, with the kubelet's last state. */
  unconfirmed?: "failed" | "backoff";
}

export interface LiveHolder {
  name: string;
  namespace: string;
  uid: string;
  node: string;
  /** When this process first saw the Pod: monotonic, ms. */
  seenAt: number;
  isDeleting: boolean;
  /** Why the Pod has ended, as after a shutdown of its node; null where it has not. */
  ended: string | null;
  /** The pulls have begun. */
  hasStarted: boolean;
  /** The agent's image, where the node has failed to pull it, and not succeeded since. */
  lacksAgentImage: string | null;
  /** Images whose twins it is still going to pull. */
  twinsDue: readonly string[];
  /** Those that are on the node. */
  pulled: readonly string[];
  /** By image. */
  errors: ReadonlyMap<string, PullError>;
}

/** In these states a container has its image, and waits for something else. */
const AFTER_PULL = /^(?:CreateContainer|RunContainerError|CrashLoopBackOff)/;
const REFUSED =
  /: not found|NotFound|manifest unknown|denied|unauthorized|forbidden|no basic auth|no match for platform|InvalidImageName/i;
/** The agent lacks a file, and containerd does not report why the registry failed, too. */
const LACKING_AT_AGENT = new RegExp(`:${MIRROR_PORT}/v2/\\S+ (?:EOF|410 Gone)`);

/** `before`: the same Pod at the last look. Between pulls, older kubelets only say "Back-off". */
export function liveHolder(pod: KubeObject, before: LiveHolder | undefined, now: number): LiveHolder {
  const [spec, status] = [objectAt(pod, "spec"), objectAt(pod, "status")];
  const statuses = [...objectsAt(status, "initContainerStatuses"), ...objectsAt(status, "containerStatuses")];
  const statusOf = (container: string): JsonObject => statuses.find(({ name }) => name === container) ?? {};
  const first = new Set(objectsAt(spec, "initContainers").map(({ name }) => name));
  const pulled: string[] = [];
  const twinsDue: string[] = [];
  const errors = new Map<string, PullError>();
  const images = String(objectAt(pod.metadata, "annotations")[IMAGES_ANNOTATION]).split(" ");
  for (const [index, image] of images.entries()) {
    const [own, twin] = [statusOf(`image-${index}`), statusOf(`twin-${index}`)];
    const state = objectAt(own, "state");
    const ofTwin = objectAt(objectAt(twin, "state"), "waiting");
    const isTried = "terminated" in objectAt(twin, "state") || String(ofTwin["reason"]).includes("Image");
    if (first.has(`twin-${index}`) && !isTried) twinsDue.push(image);
    const { reason = "", message = "" } = String(ofTwin["reason"]).includes("Image")
      ? ofTwin
      : objectAt(state, "waiting");
    if (String(reason).includes("Image")) {
      errors.set(image, nextError(image, String(reason), String(message), before?.errors.get(image)));
    } else if (own["imageID"] || "running" in state || AFTER_PULL.test(String(reason))) pulled.push(image);
  }
  const hasEnded = status["phase"] === "Failed" || status["phase"] === "Succeeded";
  const isDeleting = pod.metadata["deletionTimestamp"] !== undefined;
  const [agentImage = ""] = images;
  const isAgentLast = !first.has("image-0");
  const isBlocked = !isAgentLast && errors.has(agentImage);
  return {
    name: pod.metadata.name,
    namespace: String(pod.metadata["namespace"]),
    uid: String(pod.metadata["uid"]),
    node: String(spec["nodeName"]),
    seenAt: before?.seenAt ?? now,
    isDeleting,
    ended: hasEnded ? String(status["message"] ?? status["phase"]) : null,
    // Another holder has come as far as a pull on this node, or this one would not have this form.
    hasStarted:
      isAgentLast ||
      condition(status, "Initialized")?.["status"] === "True" ||
      objectAt(objectAt(statusOf("image-0"), "state"), "terminated")["exitCode"] === 0,
    lacksAgentImage: isBlocked || (isAgentLast && !pulled.includes(agentImage)) ? agentImage : null,
    twinsDue: hasEnded || isDeleting || isBlocked ? [] : twinsDue,
    pulled: hasEnded || isDeleting ? [] : pulled,
    errors,
  };
}

/**
 * Where the request for the manifest of a digest fails, containerd asks for it as a blob. If the
 * link returns in between, it reports "not found" for an image that the registry has.
 */
function nextError(image: string, reason: string, text: string, before: PullError | undefined): PullError {
  const isBackoff = reason === "ImagePullBackOff";
  if (isBackoff && before?.message) return { ...before, ...(before.unconfirmed && { unconfirmed: "backoff" }) };
  const error = pullError(reason, text);
  const isDoubtful = image.includes("@") && error.message.endsWith(": not found");
  if (!isDoubtful || before?.isRefusal || before?.unconfirmed === "backoff") return error;
  return { ...error, isRefusal: false, unconfirmed: isBackoff ? "backoff" : "failed" };
}

/** The cause comes last, after the name of the image in quotes, up to four times. */
function pullError(reason: string, text: string): PullError {
  const message = text.replace(/^.*(?:image|reference) "[^"]*"(?:: |$)/s, "").replaceAll(/@?sha256:[0-9a-f]{64}/g, "");
  if (LACKING_AT_AGENT.test(message))
    return {
      message: "the registry does not answer or refuses the login, and the agent lacks the image",
      isRefusal: false,
      isHidden: true,
    };
  // A port that changes with each try would cause a new report each time.
  return { message: message.replaceAll(/:\d+->/g, "->"), isRefusal: REFUSED.test(`${reason} ${message}`) };
}
