/**
 * No API of Kubernetes deletes an image, and the agent has no access to the container runtime. But
 * every 5 minutes, the kubelet deletes unused images if less than 16 % of their disk is free: it
 * rounds the usage up, and compares it with its threshold of 85 %. It evicts Pods only below 15 %,
 * or below 5 % in k3s. A ballast Pod holds the free space between these limits with an empty file.
 *
 * See `GarbageCollect` in pkg/kubelet/images/image_gc_manager.go of Kubernetes.
 */
import { type KubeObject, objectAt, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { type Holder, holderPod } from "./holder-pod.ts";

const NAME_PREFIX = "skerry-ballast-";

/**
 * The kubelet removes the containers of a deleted Pod within 1 minute, and images within 5 more.
 */
export const BALLAST_SECONDS = 400;

/**
 * The file has no name, so its space is free again however the Pod ends. `fallocate` writes no
 * data, which spares flash memory. Each second, the file grows or shrinks so that 15.7 % stay free.
 * The script ends early once the kubelet has freed 2 % of the disk.
 */
const SCRIPT = `
exec 3>/tmp/ballast && busybox rm /tmp/ballast || exit
ballast=0 seconds=0
while [ $((seconds += 1)) -le ${BALLAST_SECONDS} ]; do
  set -- $(busybox stat -f -c '%a %b %S' /tmp)
  room=$((ballast + $1 * $3)) disk=$(($2 * $3))
  [ $((room - \${first:=$room})) -lt $((disk / 50)) ] || exit 0
  wanted=$((room - disk * 157 / 1000))
  [ $wanted -gt 0 ] || wanted=0
  if [ $wanted -gt $ballast ]; then busybox fallocate -l $wanted /proc/self/fd/3 || exit; fi
  if [ $wanted -lt $ballast ]; then busybox truncate -s $wanted /proc/self/fd/3 || exit; fi
  ballast=$wanted
  busybox sleep 1
done`;

export interface LiveBallast {
  name: string;
  namespace: string;
  uid: string;
  node: string;
  hasEnded: boolean;
}

/** The Pod runs where the holder would, and with its settings, so the same policies admit it. */
export function ballastPod(holder: Holder): KubeObject {
  const name = `${NAME_PREFIX}${holder.node.uid}`;
  const pod = holderPod({ ...holder, name, images: [], login: { ...holder.login, bundled: [] }, form: "agent-last" });
  const { volumes: _volumes, ...spec } = objectAt(pod, "spec");
  const { volumeMounts: _mounts, ...container } = objectsAt(spec, "containers")[0] ?? {};
  const ballast = {
    ...container,
    name: "ballast",
    // Kubernetes would take `$(` for a variable, and `$$` stands for `$`.
    command: ["/usr/bin/busybox", "sh", "-c", SCRIPT.replaceAll("$", () => "$$")],
    env: [{ name: "PATH", value: "/usr/bin" }],
    // A container's own files are on the disk of the images, which a volume may not be.
    securityContext: { ...objectAt(container, "securityContext"), readOnlyRootFilesystem: false },
  };
  return { ...pod, spec: { ...spec, restartPolicy: "Never", containers: [ballast] } };
}

export function isBallast({ metadata }: KubeObject): boolean {
  return metadata.name.startsWith(NAME_PREFIX);
}

export function liveBallast(pod: KubeObject): LiveBallast {
  const { phase } = objectAt(pod, "status");
  return {
    name: pod.metadata.name,
    namespace: String(pod.metadata["namespace"]),
    uid: String(pod.metadata["uid"]),
    node: String(objectAt(pod, "spec")["nodeName"]),
    hasEnded: phase === "Succeeded" || phase === "Failed" || pod.metadata["deletionTimestamp"] !== undefined,
  };
}
