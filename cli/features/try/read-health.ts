import { healthOf } from "../../../shared/health/health.ts";
import { containerStatuses, podProblem } from "../../../shared/health/pod-problem.ts";
import { podReason } from "../../../shared/health/pod-status.ts";
import {
  identityOf,
  type KubeObject,
  type ObjectRef,
  objectAt,
  refOf,
} from "../../../shared/kubernetes/kube-object.ts";
import type { HealthRules } from "../../../shared/render/health-rules.ts";
import { type Cluster, Refused } from "./cluster.ts";

export interface Trouble {
  /** Names the object, and says what is wrong with it. */
  text: string;
  /** This is false while Pods are only starting. */
  isFailure: boolean;
  log: readonly string[];
}

/** Judges an object by the rules of the agent. Returns null if it is healthy. */
export async function readTrouble(cluster: Cluster, ref: ObjectRef, rules: HealthRules): Promise<Trouble | null> {
  const about = (reason: string) => `${identityOf(ref)}: ${reason}`;
  try {
    const object = await cluster.get(ref);
    if (object === null) return { text: about("does not exist"), isFailure: true, log: [] };
    const verdict = healthOf(object, rules.get(`${ref.apiVersion} ${ref.kind}`));
    if (verdict.health === "healthy") return null;
    const pod = await newestPod(cluster, object);
    const problem = pod && podProblem(pod);
    if (pod === undefined || !problem || problem.kind === "unready")
      return { text: about(problem?.message ?? verdict.reason), isFailure: verdict.health === "failed", log: [] };
    if (problem.kind === "blocked") return { text: about(podReason(pod) ?? problem.message), isFailure: true, log: [] };
    const log = await logOfCrash(cluster, pod, problem.container ?? "");
    return { text: about(problem.message), isFailure: true, log };
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    return { text: about(`its health is unknown: ${error.message}`), isFailure: false, log: [] };
  }
}

/** Older Pods may still show the failure of the change before. */
async function newestPod(cluster: Cluster, workload: KubeObject): Promise<KubeObject | undefined> {
  const labels = objectAt(objectAt(objectAt(workload, "spec"), "selector"), "matchLabels");
  const { observedGeneration = workload.metadata["generation"] } = objectAt(workload, "status");
  if (Object.keys(labels).length === 0 || observedGeneration !== workload.metadata["generation"]) return undefined;
  const pods = await cluster.pods(refOf(workload).namespace, labels);
  const createdAt = ({ metadata }: KubeObject): string => String(metadata["creationTimestamp"]);
  const staying = pods.filter(({ metadata }) => metadata["deletionTimestamp"] === undefined);
  const newest = staying.map(createdAt).toSorted().at(-1);
  const candidates = staying.filter((pod) => createdAt(pod) === newest);
  return candidates.find((pod) => podProblem(pod) !== null) ?? candidates[0];
}

async function logOfCrash(cluster: Cluster, pod: KubeObject, container: string): Promise<string[]> {
  const status = containerStatuses(pod).find(({ name }) => name === container) ?? {};
  const isPrevious = !("terminated" in objectAt(status, "state"));
  try {
    return await cluster.endOfLog(refOf(pod), container, isPrevious);
  } catch (error) {
    return error instanceof Refused && error.status === 403 ? [`(no log: ${error.message})`] : [];
  }
}
