import { AGENT_NAMESPACE } from "../../../shared/contract/documents/root.ts";
import { condition, isTrue } from "../../../shared/health/conditions.ts";
import { COPY_NAME } from "../../../shared/kubernetes/agent-failover.ts";
import { type KubeObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import type { Kube } from "../../kube/kube.ts";

export interface CopyPod {
  node: string;
  address: string | null;
  /**
   * This is true if the Pod is ready, which means that it has all content and its node is ready.
   */
  isComplete: boolean;
}

/** Throws `KubeError`. */
export async function listCopies(kube: Pick<Kube, "list">): Promise<CopyPod[]> {
  const selection = { namespace: AGENT_NAMESPACE, labels: `app=${COPY_NAME}` };
  return (await kube.list({ apiVersion: "v1", kind: "Pod" }, selection)).objects.flatMap(copyOf);
}

function copyOf(pod: KubeObject): CopyPod[] {
  const [{ nodeName }, status] = [objectAt(pod, "spec"), objectAt(pod, "status")];
  if (typeof nodeName !== "string") return [];
  const address = typeof status["podIP"] === "string" ? status["podIP"] : null;
  return [{ node: nodeName, address, isComplete: isTrue(condition(status, "Ready")) }];
}
