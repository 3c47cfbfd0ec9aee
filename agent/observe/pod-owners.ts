import {
  apiGroupOf,
  identityOf,
  type LiveView,
  mayHaveOperator,
  type ObjectRef,
  type ObservedObject,
} from "../../shared/kubernetes/kube-object.ts";
import type { Kube } from "../kube/kube.ts";
import { hasPods, isCronJob, ownerRefOf } from "./observe-pod.ts";
import type { SeenPod } from "./pod-failure.ts";

/** Owner references can form a circle. A real chain has at most two built-in kinds above a Pod. */
const MAX_OWNERS = 4;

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

/**
 * Follows the owner references of a Pod through built-in workloads, up to a custom resource of a
 * bundle. Returns null if there is none. Only a Pod that has failed is worth these requests, so
 * none of its owners is watched.
 */
export async function findOwningResource(
  { ref, workload }: SeenPod,
  live: LiveView,
  kube: Pick<Kube, "get">,
): Promise<ObservedObject | null> {
  const resources = [...live.objects.values()].filter(
    (object) => mayHaveOperator(apiGroupOf(object.ref)) && [ref.namespace, ""].includes(object.ref.namespace),
  );
  if (resources.length === 0) return null;
  const [apiVersion = "", kind = "", path = ""] = workload.split(" ");
  let owner: ObjectRef | undefined = { apiVersion, kind, namespace: ref.namespace, name: path.replace(/^.*\//, "") };
  for (let step = 0; owner !== undefined && step < MAX_OWNERS; step += 1) {
    const identity = identityOf(owner);
    const found = resources.find((each) => identityOf({ ...each.ref, namespace: ref.namespace }) === identity);
    if (found !== undefined || !hasPods(owner) || owner.kind === "Pod") return found ?? null;
    const object = await kube.get(owner);
    owner = object === null ? undefined : ownerRefOf(object);
  }
  return null;
}
