import type { DownNode, ObservedObject, ObservedPod } from "../../shared/kubernetes/kube-object.ts";

/**
 * A version can take a node down. A Pod is suspected of that if it reached the node within this
 * time before the node went down.
 */
const SUSPECT_FOR_MS = 300_000;
/** One crash is tolerated, because the Pod may have started before its database. */
const TOLERATED_CRASHES = 1;

export interface WorkloadPods {
  all: readonly ObservedPod[];
  /** The Pods that have the current template and are not being deleted. */
  current: readonly ObservedPod[];
}

/**
 * Returns the node that an unhealthy workload waits for. Returns null if the workload needs no node
 * that is down, or if something else is wrong with it too.
 */
export function awaitedNode(
  workload: ObservedObject,
  { all, current }: WorkloadPods,
  down: readonly DownNode[],
): string | null {
  if (down.length === 0) return null;
  const nodeOf = (pod: ObservedPod): DownNode | undefined => {
    const { node, unscheduled, hasEnded } = pod;
    if (hasEnded) return undefined;
    return down.find(({ name, hasCapacityFor }) =>
      unscheduled === undefined ? name === node : hasCapacityFor(unscheduled),
    );
  };
  const hasNoOwnFault = (pod: ObservedPod): boolean => {
    const node = nodeOf(pod);
    if (node !== undefined) return pod.reachedNodeAt === undefined || node.since - pod.reachedNodeAt > SUSPECT_FOR_MS;
    return pod.hasEnded ? pod.problem === null : pod.isReady && pod.crashesAlone <= TOLERATED_CRASHES;
  };
  // Kubernetes evicts a Pod that took its node down, but the Pod remains a suspect.
  const evicted = all.filter((pod) => pod.deleting && pod.revision === workload.podRevision && nodeOf(pod));
  if (![...current, ...evicted].every(hasNoOwnFault)) return null;
  const needed = all.filter((pod) => !pod.deleting || workload.waitsForOldPods);
  return needed.map(nodeOf).find((node) => node !== undefined)?.name ?? null;
}
