import type { SitePod } from "../../shared/contract/messages/site-objects.ts";
import { AppError } from "../../shared/errors.ts";
import { currentPodStatus } from "../../shared/health/pod-status.ts";
import type { DownNode } from "../../shared/kubernetes/kube-object.ts";
import type { Clock } from "../../shared/ports.ts";
import { withTimeout } from "../../shared/process/with-timeout.ts";
import { eachObject } from "../kube/each-object.ts";
import type { Kube } from "../kube/kube.ts";
import { workloadOf } from "../observe/observe-pod.ts";

/** This must be less than the 20 s that the hub waits for the whole answer. */
const TIMEOUT_MS = 10_000;
const WORKLOAD = /^(?:apps\/v1 (?:Deployment|StatefulSet|DaemonSet|ReplicaSet)|batch\/v1 Job) ([^/]+)\//;

interface PodDeps {
  kube: Pick<Kube, "watch">;
  clock: Clock;
  downNodes?: readonly DownNode[] | undefined;
}

export interface WorkloadPods {
  /** The key is the name of the workload. */
  pods: ReadonlyMap<string, readonly SitePod[]>;
  /** Says, for a namespace, why its Pods could not be listed. */
  problems: ReadonlyMap<string, string>;
}

/** Returns `shop` for `apps/v1 Deployment shop/till`, and null for a kind that has no Pods. */
export function workloadNamespace(object: string): string | null {
  return WORKLOAD.exec(object)?.[1] ?? null;
}

function whenLate(): never {
  throw new AppError("unreachable", `the API server did not answer within ${TIMEOUT_MS / 1000} s`);
}

/** Lists the Pods of all workloads in these namespaces. Never rejects. */
export async function listWorkloadPods(namespaces: Iterable<string>, deps: PodDeps): Promise<WorkloadPods> {
  const problems = new Map<string, string>();
  const lists = [...namespaces].map(async (namespace) => {
    try {
      return await withTimeout(ownedPods(deps, namespace), { clock: deps.clock, ms: TIMEOUT_MS, whenLate });
    } catch (error) {
      problems.set(namespace, (error as Error).message);
      return [];
    }
  });
  const pods = Map.groupBy((await Promise.all(lists)).flat(), ({ owner }) => owner);
  return { pods: new Map([...pods].map(([owner, owned]) => [owner, owned.map(({ pod }) => pod)])), problems };
}

async function ownedPods(
  { kube, downNodes = [] }: PodDeps,
  namespace: string,
): Promise<{ owner: string; pod: SitePod }[]> {
  const pods: { owner: string; pod: SitePod }[] = [];
  await eachObject(kube, { apiVersion: "v1", kind: "Pod" }, namespace, (pod) => {
    const owner = workloadOf(pod);
    if (workloadNamespace(owner) !== null) pods.push({ owner, pod: currentPodStatus(pod, downNodes) });
  });
  return pods;
}
