import { condition } from "../../shared/health/conditions.ts";
import { NO_AGENT_LABEL } from "../../shared/kubernetes/agent-failover.ts";
import { type JsonObject, type KubeObject, objectAt, objectsAt } from "../../shared/kubernetes/kube-object.ts";
import { kubeletOf, type ObservedNode } from "./node-facts.ts";

/**
 * This annotation marks a node whose containerd asks the agent for images. Its value is the node's
 * `certs.d` folder.
 */
export const MIRROR_ANNOTATION = "skerry.dev/image-mirror";
export const MIRROR_PORT = 9465;
export const CORDON = "node.kubernetes.io/unschedulable";

export interface ClusterNode {
  name: string;
  uid: string;
  labels: JsonObject;
  /** The taints that people have set to keep Pods away. */
  taints: readonly JsonObject[];
  /** The taints that Kubernetes sets while a node is cordoned or under pressure. */
  temporaryTaints: readonly JsonObject[];
  isReady: boolean;
  hasDiskPressure: boolean;
  kubelet: ObservedNode["kubelet"];
  /** An example is `linux/arm64`. */
  platform: string;
  asksAgent: boolean;
}

export function clusterNode(node: KubeObject): ClusterNode {
  const isTrue = (type: string): boolean => condition(objectAt(node, "status"), type)?.["status"] === "True";
  const { operatingSystem, architecture } = objectAt(objectAt(node, "status"), "nodeInfo");
  const spec = objectAt(node, "spec");
  const taints = objectsAt(spec, "taints").filter(({ effect }) => effect !== "PreferNoSchedule");
  return {
    name: node.metadata.name,
    uid: String(node.metadata["uid"]),
    labels: objectAt(node.metadata, "labels"),
    taints: taints.filter(({ key }) => !String(key).startsWith("node.kubernetes.io/")),
    temporaryTaints: [
      ...(spec["unschedulable"] === true ? [{ key: CORDON, effect: "NoSchedule" }] : []),
      ...taints.filter(({ key }) => /^node\.kubernetes\.io\/\w+-pressure$/.test(String(key))),
    ],
    isReady: isTrue("Ready"),
    hasDiskPressure: isTrue("DiskPressure"),
    kubelet: kubeletOf(node),
    platform: `${String(operatingSystem)}/${String(architecture)}`,
    asksAgent: MIRROR_ANNOTATION in objectAt(node.metadata, "annotations"),
  };
}

/** The Pods of the agent and of its copies tolerate no permanent taint. */
export function isPlaceForAgent({ labels, taints }: ClusterNode): boolean {
  return taints.length === 0 && !(NO_AGENT_LABEL in labels);
}

/**
 * Returns true if the scheduler may put a Pod with this spec on the node. Other Pods are not
 * considered.
 */
export function mayRunOn(spec: JsonObject, { name, labels, taints }: ClusterNode): boolean {
  if (spec["nodeName"]) return spec["nodeName"] === name;
  const affinity = objectAt(objectAt(spec, "affinity"), "nodeAffinity");
  const terms = objectsAt(objectAt(affinity, "requiredDuringSchedulingIgnoredDuringExecution"), "nodeSelectorTerms");
  const matchesTerm = (term: JsonObject): boolean =>
    objectsAt(term, "matchExpressions").every((requirement) => meets(labels, requirement)) &&
    objectsAt(term, "matchFields").every((requirement) => meets({ "metadata.name": name }, requirement));
  return (
    Object.entries(objectAt(spec, "nodeSelector")).every(([key, value]) => labels[key] === value) &&
    (terms.length === 0 || terms.some(matchesTerm)) &&
    untolerated(spec, taints).length === 0
  );
}

export function untolerated(spec: JsonObject, taints: readonly JsonObject[]): JsonObject[] {
  return taints.filter((taint) => !objectsAt(spec, "tolerations").some((toleration) => tolerates(toleration, taint)));
}

function meets(labels: JsonObject, { key, operator, values }: JsonObject): boolean {
  const value = labels[String(key)];
  const listed = Array.isArray(values) ? values : [];
  if (value === undefined) return operator === "NotIn" || operator === "DoesNotExist";
  if (operator === "In" || operator === "NotIn") return listed.includes(value) === (operator === "In");
  if (operator === "Gt") return Number(value) > Number(listed[0]);
  if (operator === "Lt") return Number(value) < Number(listed[0]);
  return operator === "Exists";
}

function tolerates({ key, operator, value = "", effect }: JsonObject, taint: JsonObject): boolean {
  if ((effect && effect !== taint["effect"]) || (key && key !== taint["key"])) return false;
  return operator === "Exists" || value === (taint["value"] ?? "");
}
