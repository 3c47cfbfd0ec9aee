import { apiGroupOf, mayHaveOperator, type ObjectRef } from "../../shared/kubernetes/kube-object.ts";
import { isCronJob } from "./observe-pod.ts";

/**
 * Returns the namespaces in which the CronJobs and custom resources of one bundle may have Pods. An
 * owner is in the namespace of its Pods, unless it is cluster-scoped.
 */
export function indirectPodNamespaces(objects: readonly { ref: ObjectRef }[]): Set<string> {
  const refs = objects.map(({ ref }) => ref);
  const owners = refs.filter((ref) => isCronJob(ref) || mayHaveOperator(apiGroupOf(ref)));
  const places = owners.some(({ namespace }) => namespace === "") ? refs : owners;
  const namespaces = places.map(({ kind, namespace, name }) => (kind === "Namespace" ? name : namespace));
  return new Set(namespaces.filter((namespace) => namespace !== ""));
}
