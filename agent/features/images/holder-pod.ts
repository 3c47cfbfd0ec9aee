import type { V1ConfigMap, V1OwnerReference, V1Pod, V1Volume } from "@kubernetes/client-node";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { condition } from "../../../shared/health/conditions.ts";
import { mentionsRateLimit } from "../../../shared/images/rate-limit-text.ts";
import type { AsJson, Container, PodSpec } from "../../../shared/kubernetes/api-types.ts";
import { type JsonObject, type KubeObject, objectAt, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { type ClusterNode, MIRROR_PORT, mayRunOn } from "../../observe/nodes.ts";
import { holderPrograms } from "./holder-programs.ts";
import type { RegistryLogin, WorkloadImages } from "./needed-images.ts";
import { pullSecretNames } from "./pull-secrets.ts";

/**
 * A holder is a Pod that makes the kubelet pull images, and keeps them in use so that garbage
 * collection does not delete them. It runs no code from these images, because each container runs a
 * `sleep` program that the agent provides. It keeps the agent's image too.
 */

/**
 * With `agent-first`, the programs are in a ConfigMap. An init container from the agent's image
 * exits at once, which shows that Pods can start on the node. That is needed because the kubelet
 * reports nothing during a long pull.
 *
 * `agent-last` is the same for a node that cannot pull the agent's image, so no container waits for
 * that image. `busybox` needs no ConfigMap, because the init container copies busybox into an
 * emptyDir.
 */
export type HolderForm = "agent-first" | "agent-last" | "busybox";

/** The value of this label is the name of the bundle. */
export const HOLDER_LABEL = "skerry.dev/holder";

/**
 * This annotation lists the images as the agent named them, because a webhook may point the
 * containers to a mirror.
 */
const IMAGES_ANNOTATION = "skerry.dev/images";

export interface Holder {
  /** The name is derived from the other fields, so versions with the same images share a holder. */
  name: string;
  bundle: string;
  namespace: string;
  node: ClusterNode;
  images: readonly string[];
  login: RegistryLogin;
  agentImage: string;
  form: HolderForm;
  /** Maps an image to its twin, which brings the layers that the agent has rebuilt from deltas. */
  twins?: ReadonlyMap<string, string>;
}

/** Returns one holder for each combination of node, namespace and registry login. */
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

/** The containers of a Pod cannot change, so a holder with twins gets another name. */
export function withTwins(holder: Holder, twins: ReadonlyMap<string, string>): Holder {
  if (twins.size === 0) return holder;
  const hash = sha256Hex(Buffer.from(JSON.stringify([holder.name, ...twins])));
  return { ...holder, twins, name: holder.name.replace(/\w{12}$/, hash.slice(0, 12)) };
}

/** The Pod meets the Pod Security Standard `restricted`. */
export function holderPod(holder: Holder): KubeObject {
  const { name, bundle, namespace, node, images, login, agentImage, form, twins } = holder;
  const container = (own: Pick<Container, "name" | "image" | "command">): Container => ({
    ...own,
    imagePullPolicy: "IfNotPresent",
    workingDir: "/",
    // Without these zeros, a LimitRange would add requests, and the kubelet would evict other Pods
    // to meet them.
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
  // The emptyDir is in memory, so that the Pod also starts on a full disk.
  const volume: Omit<AsJson<V1Volume>, "name"> = form === "busybox"
    ? { emptyDir: { medium: "Memory" } }
    : { configMap: { name, defaultMode: 0o555 } };
  const secrets = pullSecretNames(holder);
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
      // Under disk pressure, the kubelet evicts Pods that are not critical, and then deletes their
      // images.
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
 * Returns the ConfigMap with the holder's programs, if its form has one. Kubernetes deletes it
 * together with the Pod that has this UID.
 */
export function holderConfigMap({ name, namespace, node, form }: Holder, uid: string): KubeObject | null {
  if (form === "busybox") return null;
  const ownerReferences = [{ apiVersion: "v1", kind: "Pod", name, uid }] satisfies AsJson<V1OwnerReference>[];
  return {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name, namespace, ownerReferences },
    binaryData: holderPrograms(node.platform),
  } satisfies AsJson<V1ConfigMap>;
}

/** Why the kubelet could not pull an image. */
export interface PullError {
  message: string;
  /** This is true if the registry has refused the pull, so a better connection would not help. */
  isRefusal: boolean;
  /** This is true if containerd has reported the agent's answer instead of the registry's. */
  isHidden?: true;
  /**
   * This is set for a "not found" that another pull must confirm. The value is the kubelet's last
   * state.
   */
  unconfirmed?: "failed" | "backoff";
}

export interface LiveHolder {
  name: string;
  namespace: string;
  uid: string;
  node: string;
  /** The monotonic time, in ms, when this process first saw the Pod. */
  seenAt: number;
  isDeleting: boolean;
  /**
   * This says why the Pod has ended, for example after a shutdown of its node. It is null if the
   * Pod has not ended.
   */
  ended: string | null;
  /** This is true once the pulls have begun. */
  hasStarted: boolean;
  /** Names the agent's image if the node has failed to pull it, and has not succeeded since. */
  lacksAgentImage: string | null;
  /** The images whose twins the Pod has yet to pull. */
  twinsDue: readonly string[];
  /** The holder's images that are on the node. */
  pulled: readonly string[];
  /** The key is the image. */
  errors: ReadonlyMap<string, PullError>;
}

/** In these states a container has its image, and waits for something else. */
const AFTER_PULL = /^(?:CreateContainer|RunContainerError|CrashLoopBackOff)/;
const REFUSED =
  /: not found|NotFound|manifest unknown|denied|unauthorized|forbidden|no basic auth|no match for platform|InvalidImageName/i;
/**
 * This message means that the agent lacks a file. containerd then does not report why the registry
 * failed as well.
 */
const LACKING_AT_AGENT = new RegExp(`:${MIRROR_PORT}/v2/\\S+ (?:EOF|410 Gone)`);

/**
 * `before` is the previous observation of the same Pod. It is needed because older kubelets say
 * only "Back-off" between two pulls.
 */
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
    // The form `agent-last` is used only after another holder has got as far as a pull on this
    // node.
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
 * If the request for the manifest of a digest fails, containerd requests it as a blob. If the
 * connection returns in between, containerd reports "not found" for an image that the registry has.
 */
function nextError(image: string, reason: string, text: string, before: PullError | undefined): PullError {
  const isBackoff = reason === "ImagePullBackOff";
  if (isBackoff && before?.message) return { ...before, ...(before.unconfirmed && { unconfirmed: "backoff" }) };
  const error = pullError(reason, text);
  const isDoubtful = image.includes("@") && error.message.endsWith(": not found");
  if (!isDoubtful || before?.isRefusal || before?.unconfirmed === "backoff") return error;
  return { ...error, isRefusal: false, unconfirmed: isBackoff ? "backoff" : "failed" };
}

/**
 * The kubelet's message quotes the name of the image up to four times, and the cause comes after
 * the last of them.
 */
function pullError(reason: string, text: string): PullError {
  const message = text.replace(/^.*(?:image|reference) "[^"]*"(?:: |$)/s, "").replaceAll(/@?sha256:[0-9a-f]{64}/g, "");
  if (LACKING_AT_AGENT.test(message))
    return {
      message: "the registry does not answer or refuses the login or limits requests, and the agent lacks the image",
      isRefusal: false,
      isHidden: true,
    };
  // Some registries add "denied" to a 429, although a later pull will succeed.
  const isRefusal = REFUSED.test(`${reason} ${message}`) && !mentionsRateLimit(message);
  // The local port is removed, because it changes with each attempt and would cause a new report
  // each time.
  return { message: message.replaceAll(/:\d+->/g, "->"), isRefusal };
}
