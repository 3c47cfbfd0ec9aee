import { type KubeObject, objectAt, objectsAt } from "../../shared/kubernetes/kube-object.ts";
import { nodeResourcesOf } from "../../shared/kubernetes/pod-room.ts";

/** These kinds refuse or change other objects, or their traffic. */
const RESTRICTING: ReadonlySet<string> = new Set([
  "LimitRange",
  "MutatingAdmissionPolicyBinding",
  "MutatingWebhookConfiguration",
  "NetworkPolicy",
  "ResourceQuota",
  "ValidatingAdmissionPolicyBinding",
  "ValidatingWebhookConfiguration",
]);

/**
 * Returns true if a version without this object may be unable to run while the object exists. That
 * is the case if the object restricts other objects, or uses a port, volume or device of the node
 * that its successor may need.
 */
export function mayBeInTheWay(object: KubeObject): boolean {
  const spec = objectAt(object, "spec");
  if (object.kind === "Service") return spec["type"] === "LoadBalancer" || spec["type"] === "NodePort";
  const pod = object.kind === "Pod" ? spec : objectAt(objectAt(spec, "template"), "spec");
  return (
    RESTRICTING.has(object.kind) ||
    pod["hostNetwork"] === true ||
    objectsAt(pod, "volumes").some((volume) => "persistentVolumeClaim" in volume || "hostPath" in volume) ||
    nodeResourcesOf(pod).length > 0
  );
}
