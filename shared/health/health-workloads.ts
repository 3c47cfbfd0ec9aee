import { HEALTHY, type HealthVerdict } from "../kubernetes/health.ts";
import { type JsonObject, type KubeObject, objectAt, objectsAt } from "../kubernetes/kube-object.ts";
import { condition, failed, isTrue, numberAt, progressing, withReason } from "./conditions.ts";

/**
 * This value means "no deadline" in the API. The controller then writes no `Progressing` condition.
 */
const NO_DEADLINE = 2 ** 31 - 1;

export function deployment(_object: KubeObject, spec: JsonObject, status: JsonObject): HealthVerdict {
  const progress = condition(status, "Progressing");
  if (hasMissedDeadline(status)) return failed("its progress deadline is exceeded");
  if (isUnprocessed(status)) return progressing(UNPROCESSED);
  if (spec["paused"] === true) return progressing("is paused");
  const wanted = numberAt(spec, "replicas", 1);
  const updated = numberAt(status, "updatedReplicas");
  const ready = numberAt(status, "readyReplicas");
  const available = numberAt(status, "availableReplicas");
  const total = numberAt(status, "replicas");
  if (updated < wanted) return progressing(`${updated} of ${wanted} replicas are updated`);
  if (total > updated) return progressing(`${total - updated} old replicas still exist`);
  if (total > wanted) return progressing(surplus(total, wanted));
  if (ready < wanted) return progressing(`${ready} of ${wanted} replicas are ready`);
  if (available < wanted) return progressing(`${available} of ${wanted} replicas are available`);
  const done = isTrue(progress) && progress?.["reason"] === "NewReplicaSetAvailable";
  if (numberAt(spec, "progressDeadlineSeconds", NO_DEADLINE) !== NO_DEADLINE && !done) {
    return progressing(withReason("its rollout is not complete", progress));
  }
  return isTrue(condition(status, "Available")) ? HEALTHY : progressing("is not Available");
}

export function hasMissedDeadline(status: JsonObject): boolean {
  return condition(status, "Progressing")?.["reason"] === "ProgressDeadlineExceeded";
}

/**
 * This rule is stricter than kstatus. With `OnDelete`, the Pods must be ready as well, and a
 * complete rollout has only one revision.
 */
export function statefulSet(_object: KubeObject, spec: JsonObject, status: JsonObject): HealthVerdict {
  if (isUnprocessed(status)) return progressing(UNPROCESSED);
  const wanted = numberAt(spec, "replicas", 1);
  const total = numberAt(status, "replicas");
  const ready = numberAt(status, "readyReplicas");
  const available = numberAt(status, "availableReplicas");
  if (total > wanted) return progressing(surplus(total, wanted));
  if (ready < wanted) return progressing(`${ready} of ${wanted} replicas are ready`);
  if (numberAt(spec, "minReadySeconds") > 0 && available < wanted) {
    return progressing(`${available} of ${wanted} replicas are available`);
  }
  if (objectAt(spec, "updateStrategy")["type"] === "OnDelete") return HEALTHY;
  const partition = numberAt(objectAt(objectAt(spec, "updateStrategy"), "rollingUpdate"), "partition");
  const updated = numberAt(status, "updatedReplicas");
  if (updated < wanted - partition) return progressing(`${updated} of ${wanted - partition} replicas are updated`);
  if (partition === 0 && status["currentRevision"] !== status["updateRevision"])
    return progressing("its pods have different revisions");
  return HEALTHY;
}

/**
 * Unlike kstatus, this rule does not wait until somebody deletes the old Pods of a DaemonSet with
 * `OnDelete`.
 */
export function daemonSet(_object: KubeObject, spec: JsonObject, status: JsonObject): HealthVerdict {
  if (isUnprocessed(status) || typeof status["desiredNumberScheduled"] !== "number") return progressing(UNPROCESSED);
  const wanted = numberAt(status, "desiredNumberScheduled");
  const isUpdatedByHand = objectAt(spec, "updateStrategy")["type"] === "OnDelete";
  for (const [key, label] of [
    ["currentNumberScheduled", "scheduled"],
    ...(isUpdatedByHand ? [] : ([["updatedNumberScheduled", "updated"]] as const)),
    ["numberAvailable", "available"],
    ["numberReady", "ready"],
  ] as const) {
    const count = numberAt(status, key);
    if (count < wanted) return progressing(`${count} of ${wanted} pods are ${label}`);
  }
  return HEALTHY;
}

export function replicaSet(_object: KubeObject, spec: JsonObject, status: JsonObject): HealthVerdict {
  const failure = condition(status, "ReplicaFailure");
  if (isTrue(failure)) return progressing(withReason("cannot create its pods", failure));
  if (isUnprocessed(status)) return progressing(UNPROCESSED);
  const wanted = numberAt(spec, "replicas", 1);
  const total = numberAt(status, "replicas");
  for (const [key, label] of [
    ["fullyLabeledReplicas", "labelled"],
    ["availableReplicas", "available"],
    ["readyReplicas", "ready"],
  ] as const) {
    const count = numberAt(status, key);
    if (count < wanted) return progressing(`${count} of ${wanted} replicas are ${label}`);
  }
  return total > wanted ? progressing(surplus(total, wanted)) : HEALTHY;
}

/**
 * This rule is stricter than kstatus, which accepts a running or suspended Job. Later objects need
 * the Job's result.
 */
export function job(_object: KubeObject, spec: JsonObject, status: JsonObject): HealthVerdict {
  const broken = condition(status, "Failed");
  if (isTrue(broken)) return failed(withReason("job failed", broken));
  // `Complete` and `Failed` are set only after all Pods have ended, and a Pod on a dead node never
  // ends.
  if (isTrue(condition(status, "Complete")) || isTrue(condition(status, "SuccessCriteriaMet"))) return HEALTHY;
  const failing = condition(status, "FailureTarget");
  if (isTrue(failing)) return progressing(withReason("is failing, and waits for its pods to end", failing));
  if (spec["suspend"] === true) return progressing("is suspended");
  const completions = numberAt(spec, "completions", numberAt(spec, "parallelism", 1));
  return progressing(`${numberAt(status, "succeeded")} of ${completions} completions`);
}

/**
 * Unlike in kstatus, a failed Pod counts as failed. A Pod without a node keeps waiting until the
 * deadline of its bundle, because a node may come back.
 */
export function pod(_object: KubeObject, _spec: JsonObject, status: JsonObject): HealthVerdict {
  const phase = status["phase"];
  if (phase === "Succeeded") return HEALTHY;
  if (phase === "Failed") return failed(withReason("pod failed", status));
  if (isTrue(condition(status, "Ready"))) return HEALTHY;
  const stuck = ["initContainerStatuses", "containerStatuses"]
    .flatMap((list) => objectsAt(status, list))
    .find((container) => !STARTING.has(waitingOf(container)["reason"]));
  const reason =
    stuck === undefined ? "" : `, ${withReason(`container ${String(stuck["name"])} waits`, waitingOf(stuck))}`;
  const isCrashing = stuck !== undefined && waitingOf(stuck)["reason"] === "CrashLoopBackOff";
  if (phase === "Running" && isCrashing) return failed(`pod is Running${reason}`);
  const scheduled = condition(status, "PodScheduled");
  if (phase === "Pending" && scheduled?.["status"] === "False") {
    return progressing(withReason("pod is not scheduled", scheduled));
  }
  return progressing(typeof phase === "string" ? `pod is ${phase}${reason}` : "pod is not scheduled");
}

/**
 * Every container waits for these reasons while it starts. `undefined` stands for a container that
 * is not waiting.
 */
export const STARTING: ReadonlySet<unknown> = new Set([undefined, "ContainerCreating", "PodInitializing"]);

function waitingOf(container: JsonObject): JsonObject {
  return objectAt(objectAt(container, "state"), "waiting");
}

const UNPROCESSED = "its controller has not processed it yet";

function isUnprocessed(status: JsonObject): boolean {
  return status["observedGeneration"] === undefined;
}

function surplus(total: number, wanted: number): string {
  return `${total - wanted} extra replicas still exist`;
}
