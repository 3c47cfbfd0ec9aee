import {
  apiGroupOf,
  identityOf,
  type LiveView,
  mayHaveOperator,
  type ObjectRef,
  type ObservedObject,
} from "../../../shared/kubernetes/kube-object.ts";
import type { Kube } from "../../kube/kube.ts";
import { hasPods, ownerRefOf } from "../../observe/observe-pod.ts";
import type { SeenPod } from "../../observe/pod-failure.ts";

/** Owner references can form a circle. A real chain has at most two built-in kinds above a Pod. */
const MAX_OWNERS = 4;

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
