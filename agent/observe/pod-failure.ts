import { numberAt } from "../../shared/health/conditions.ts";
import { containerStatuses, lastExitOf } from "../../shared/health/pod-problem.ts";
import { type KubeObject, type ObservedPod, objectAt, objectsAt } from "../../shared/kubernetes/kube-object.ts";
import type { ContainerExit } from "./crash-reason.ts";

/** Identifies a Pod, also one whose workload is in no bundle. */
export type SeenPod = Pick<ObservedPod, "ref" | "uid" | "workload" | "createdAt">;

/** The container of a Pod that has ended worst. `exitCode` is 0 if none has failed. */
export interface WorstExit {
  container: string;
  exitCode: number;
}

/** Something that the watches have seen, and that may count as a crash of a bundle. */
export type PodFailure =
  | { kind: "exit"; pod: SeenPod; exit: ContainerExit }
  /** A Pod that should run for ever has ended. `message` is null if its status has no reason. */
  | ({ kind: "end"; pod: SeenPod; message: string | null } & WorstExit)
  /** An attempt of a CronJob's Job has failed. The Job may still succeed. */
  | { kind: "attempt"; run: CronRun }
  | { kind: "job"; run: CronRun; reason: string };

/** A Job of a CronJob that has not ended yet. */
export interface CronRun extends WorstExit {
  /** A name such as `batch/v1 CronJob shop/report`. */
  cronJob: string;
  /** When the agent first saw the Job, in monotonic ms. */
  createdAt: number;
  /** The Pod of the last attempt, or null if the Job has had none. */
  pod: SeenPod | null;
}

/**
 * Returns the end of a Pod that may have been evicted, or null. If the program exits with 0 when
 * the kubelet stops it, the Pod has `Succeeded`, and only an event says why.
 */
export function possibleEviction(object: KubeObject, pod: SeenPod): PodFailure | null {
  const { reason, message } = objectAt(object, "status");
  if (reason === "Evicted") return { kind: "end", pod, message: String(message), ...worstExitOf(object) };
  const shouldRun = objectAt(object, "spec")["restartPolicy"] === "Always";
  const isExplained = reason !== undefined || object.metadata["deletionTimestamp"] !== undefined;
  return shouldRun && !isExplained ? { kind: "end", pod, message: null, ...worstExitOf(object) } : null;
}

export function worstExitOf(pod: KubeObject): WorstExit {
  const exits = containerStatuses(pod).map((status) => ({
    container: String(status["name"]),
    exitCode: numberAt(lastExitOf(status), "exitCode"),
  }));
  const container = String(objectsAt(objectAt(pod, "spec"), "containers")[0]?.["name"]);
  return exits.find(({ exitCode }) => exitCode !== 0) ?? { container, exitCode: 0 };
}
