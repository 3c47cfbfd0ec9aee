import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { kindNamed } from "./catalog.ts";
import { mapsAt } from "./defaults-pod.ts";
import { isDeleting, remove } from "./deletion.ts";
import { timestamp } from "./lifecycle.ts";
import type { Loop } from "./loop.ts";
import {
  count,
  createPod,
  deletePod,
  isOwnedBy,
  isReady,
  phaseOf,
  specOf,
  statusOfObject,
  withCondition,
  withoutZeros,
} from "./pods.ts";
import type { Resources } from "./resources.ts";
import { namespaceOf, uidOf } from "./store.ts";

const CONTROLLER = "kube-controller-manager";

/** The phase in which a Job has counted each of its pods, by UID. The count outlasts the pod. */
type Counted = Map<string, string>;

/** Jobs: pods until enough succeeded, or too many failed. Finished ones go after their TTL. */
export function runJobs(loop: Loop, resources: Resources): void {
  const counts = new Map<string, Counted>();
  loop.control(kindNamed("jobs"), (job, target) => {
    if (isDeleting(job)) return undefined;
    const now = resources.now();
    const finished = finishedAt(job);
    if (finished !== null) {
      const ttl = specOf(job)["ttlSecondsAfterFinished"];
      if (typeof ttl !== "number") return undefined;
      const left = finished + ttl * 1000 - now.getTime();
      if (left > 0) return left;
      const options = { uid: "", resourceVersion: "", gracePeriodSeconds: null, dryRun: false };
      remove(resources.store, target, { ...options, propagation: "Foreground" }, now);
      return undefined;
    }
    const counted = counts.get(uidOf(job)) ?? new Map();
    counts.set(uidOf(job), counted);
    const status = movedOn(resources, job, counted, now);
    resources.updateStatus(target, CONTROLLER, status);
    const deadline = specOf(job)["activeDeadlineSeconds"];
    const left = Date.parse(String(status["startTime"])) + count(deadline) * 1000 - now.getTime();
    return left > 0 ? left : undefined;
  });
}

function finishedAt(job: KubeObject): number | null {
  const conditions = mapsAt(statusOfObject(job), "conditions");
  const last = conditions.find((one) => one["type"] === "Complete" || one["type"] === "Failed");
  return last?.["status"] === "True" ? Date.parse(String(last["lastTransitionTime"])) : null;
}

function hasEnded(phase: string | undefined): boolean {
  return phase === "Succeeded" || phase === "Failed";
}

/** A pod that is deleted before its end counts as failed, whatever it does afterwards. */
function countPods(pods: readonly KubeObject[], counted: Counted): { succeeded: number; failed: number } {
  const present = new Map(pods.map((pod) => [uidOf(pod), pod]));
  for (const uid of new Set([...counted.keys(), ...present.keys()])) {
    if (hasEnded(counted.get(uid))) continue;
    const pod = present.get(uid);
    counted.set(uid, pod === undefined || (isDeleting(pod) && !hasEnded(phaseOf(pod))) ? "Failed" : phaseOf(pod));
  }
  const total = (phase: string): number => [...counted.values()].filter((each) => each === phase).length;
  return { succeeded: total("Succeeded"), failed: total("Failed") };
}

function movedOn(resources: Resources, job: KubeObject, counted: Counted, now: Date): JsonObject {
  const spec = specOf(job);
  const before = statusOfObject(job);
  const old = mapsAt(before, "conditions");
  const pods = resources.store.list(kindNamed("pods"), namespaceOf(job)).filter((pod) => isOwnedBy(pod, job));
  const unfinished = pods.filter((pod) => !hasEnded(phaseOf(pod)));
  const running = unfinished.filter((pod) => !isDeleting(pod));
  if (spec["suspend"] === true) {
    for (const pod of unfinished) counted.delete(uidOf(pod));
    for (const pod of running) deletePod(resources, pod);
    const suspended = { type: "Suspended", status: "True", reason: "JobSuspended", message: "Job suspended" };
    return { ...before, conditions: withCondition(old, { ...suspended, lastProbeTime: timestamp(now) }, now) };
  }
  const { succeeded, failed } = countPods(pods, counted);
  const startTime = before["startTime"] ?? timestamp(now);
  const base: JsonObject = { startTime, ...withoutZeros({ succeeded, failed }) };
  base["uncountedTerminatedPods"] = {};
  const has = (type: string): boolean => old.some((condition) => condition["type"] === type);
  // The first condition comes at once, and the second one when all pods have ended.
  const end = (types: string[], reason: string, message: string): JsonObject => {
    for (const pod of running) deletePod(resources, pod);
    let conditions = old;
    for (const type of unfinished.length === 0 ? types : types.slice(0, 1)) {
      const next = { type, status: "True", reason, message, lastProbeTime: timestamp(now) };
      if (!has(type)) conditions = withCondition(conditions, next, now);
    }
    return { ...base, conditions, ready: 0, terminating: unfinished.length };
  };
  const wanted = count(spec["completions"], count(spec["parallelism"], 1));
  if (succeeded >= wanted && !has("FailureTarget")) {
    const status = end(
      ["SuccessCriteriaMet", "Complete"],
      "CompletionsReached",
      "Reached expected number of succeeded pods",
    );
    return unfinished.length === 0 ? { ...status, completionTime: timestamp(now) } : status;
  }
  const isLate = now.getTime() >= Date.parse(String(startTime)) + count(spec["activeDeadlineSeconds"], Infinity) * 1000;
  const limit = count(spec["backoffLimit"], 6);
  // With `restartPolicy: OnFailure`, restarts count as well.
  const restarts = running
    .flatMap((pod) => mapsAt(statusOfObject(pod), "containerStatuses"))
    .reduce((sum, container) => sum + count(container["restartCount"]), 0);
  if (has("FailureTarget") || isLate || failed > limit || restarts >= Math.max(1, limit)) {
    const [reason, message] = isLate
      ? ["DeadlineExceeded", "Job was active longer than specified deadline"]
      : ["BackoffLimitExceeded", "Job has reached the specified backoff limit"];
    return end(["FailureTarget", "Failed"], reason ?? "", message ?? "");
  }
  const active = Math.min(count(spec["parallelism"], 1), wanted - succeeded);
  for (let n = running.length; n < active; n++) createPod(resources, job, `${job.metadata.name}-`, {});
  const ready = running.filter(isReady).length;
  const terminating = unfinished.length - running.length;
  return { ...base, ...(old.length === 0 ? {} : { conditions: old }), active, ready, terminating };
}
