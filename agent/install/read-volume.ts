import { type KubeObject, objectAt } from "../../shared/kubernetes/kube-object.ts";
import type { Clock } from "../../shared/ports.ts";
import type { Kube } from "../kube/kube.ts";
import { type ClusterNode, clusterNode, mayRunOn } from "../observe/nodes.ts";
import type { Volume } from "./plan-install.ts";
import { pollUntil } from "./poll.ts";

/** Kubernetes notices a dead node after 50 s. */
const HEARTBEAT_MS = 120_000;

/** Finds out whether a Pod can use the volume of this claim. Throws `KubeError`. */
export async function readVolume(kube: Kube, claim: KubeObject | null, clock: Clock): Promise<Volume> {
  if (claim === null) return { state: "none" };
  if (claim.metadata["deletionTimestamp"] !== undefined || objectAt(claim, "status")["phase"] === "Lost")
    return { state: "lost" };
  const { volumeName: name } = objectAt(claim, "spec");
  const volume =
    typeof name === "string"
      ? await kube.get({ apiVersion: "v1", kind: "PersistentVolume", namespace: "", name })
      : null;
  const { required } = objectAt(objectAt(volume ?? {}, "spec"), "nodeAffinity");
  if (required === undefined) return { state: "usable" };
  const pod = { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } } };
  const all = (await kube.list({ apiVersion: "v1", kind: "Node" }, {})).objects.map(clusterNode);
  const [node, ...others] = all.filter((each) => mayRunOn(pod, { ...each, taints: [] }));
  if (node === undefined) return { state: "lost" };
  const isUsable = all.length === 1 || others.length > 0 || (await isAlive(kube, node, clock));
  return isUsable ? { state: "usable" } : { state: "node-down", node: node.name };
}

/**
 * On a machine that was cloned from a disk image, the old node looks ready at first. Only a new
 * heartbeat proves that a node is alive.
 */
async function isAlive(kube: Kube, { name }: ClusterNode, clock: Clock): Promise<boolean> {
  const lease = { apiVersion: "coordination.k8s.io/v1", kind: "Lease", namespace: "kube-node-lease", name };
  const heartbeat = async (): Promise<unknown> => (await kube.get(lease))?.metadata["resourceVersion"];
  const isReady = async (): Promise<boolean> => {
    const node = await kube.get({ apiVersion: "v1", kind: "Node", namespace: "", name });
    return node !== null && clusterNode(node).isReady;
  };
  const first = await heartbeat();
  if (first !== undefined)
    await pollUntil(clock, HEARTBEAT_MS, async () => (await heartbeat()) !== first || !(await isReady()));
  return await isReady();
}
