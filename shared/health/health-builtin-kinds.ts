import { HEALTHY, type HealthVerdict } from "../kubernetes/health.ts";
import { type JsonObject, type KubeObject, objectAt } from "../kubernetes/kube-object.ts";
import { condition, failed, isTrue, progressing, withReason } from "./conditions.ts";

const NO_ADDRESS =
  "has no load balancer address; on k3s, another Service such as Traefik usually has its port, so choose another port; without a load balancer, use the type NodePort";

/** This rule is stricter than kstatus, which does not wait for the address of a load balancer. */
export function service(_object: KubeObject, spec: JsonObject, status: JsonObject): HealthVerdict {
  if (spec["type"] !== "LoadBalancer") return HEALTHY;
  const ingress = objectAt(status, "loadBalancer")["ingress"];
  return Array.isArray(ingress) && ingress.length > 0 ? HEALTHY : progressing(NO_ADDRESS);
}

/**
 * Kubernetes sets one of these annotations when it starts to provision a volume. They are absent
 * while a claim waits for its first Pod.
 */
const PROVISIONER_ANNOTATIONS = [
  "volume.kubernetes.io/storage-provisioner",
  "volume.beta.kubernetes.io/storage-provisioner",
];

/**
 * Unlike in kstatus, a claim is healthy while it waits for its first Pod (`WaitForFirstConsumer`).
 * Otherwise the claim would block the workload that it waits for.
 */
export function claim({ metadata }: KubeObject, _spec: JsonObject, status: JsonObject): HealthVerdict {
  const phase = status["phase"];
  if (phase === "Lost") return failed("its volume is lost");
  if (phase === "Bound") return HEALTHY;
  if (phase !== "Pending") return progressing("has no phase");
  const annotations = objectAt(metadata, "annotations");
  return PROVISIONER_ANNOTATIONS.some((key) => key in annotations)
    ? progressing("its volume is not created yet")
    : HEALTHY;
}

export function volume(_object: KubeObject, _spec: JsonObject, status: JsonObject): HealthVerdict {
  const phase = status["phase"];
  if (phase === "Failed") return failed(withReason("cannot be reclaimed", status));
  return phase === "Available" || phase === "Bound" || phase === "Released" ? HEALTHY : progressing("is not Available");
}

export function namespace(_object: KubeObject, _spec: JsonObject, status: JsonObject): HealthVerdict {
  return status["phase"] === "Active" ? HEALTHY : progressing("is not Active");
}

export function definition(_object: KubeObject, _spec: JsonObject, status: JsonObject): HealthVerdict {
  if (condition(status, "NamesAccepted")?.["status"] === "False")
    return failed("its names belong to another definition");
  const established = condition(status, "Established");
  if (isTrue(established)) return HEALTHY;
  const message = withReason("is not Established", established);
  const isFinal = established?.["status"] === "False" && established["reason"] !== "Installing";
  return isFinal ? failed(message) : progressing(message);
}

/**
 * kstatus has no rule for this kind. The API group is not served until the APIService is Available.
 */
export function apiService(_object: KubeObject, _spec: JsonObject, status: JsonObject): HealthVerdict {
  const available = condition(status, "Available");
  return isTrue(available) ? HEALTHY : progressing(withReason("is not Available", available));
}

/** kstatus has no rule for this kind. */
export function signingRequest(_object: KubeObject, _spec: JsonObject, status: JsonObject): HealthVerdict {
  for (const type of ["Denied", "Failed"]) {
    const refused = condition(status, type);
    if (isTrue(refused)) return failed(withReason(`is ${type}`, refused));
  }
  if (typeof status["certificate"] === "string") return HEALTHY;
  return progressing(isTrue(condition(status, "Approved")) ? "has no certificate yet" : "is not approved");
}
