import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { kindNamed } from "./catalog.ts";
import { newContainerId } from "./crashes.ts";
import { mapAt, mapsAt } from "./defaults-pod.ts";
import { isDeleting } from "./deletion.ts";
import { timestamp } from "./lifecycle.ts";
import type { Loop } from "./loop.ts";
import { count, fateOf, isLost, phaseOf, specOf, statusOfObject } from "./pods.ts";
import type { Resources } from "./resources.ts";
import { labelsOf } from "./selectors.ts";
import { namespaceOf, uidOf } from "./store.ts";

const PODS = kindNamed("pods");
const EVENTS = kindNamed("events");
const CLAIMS = kindNamed("persistentvolumeclaims");

/**
 * The lab's kubelet and volume controller: pods are ready, sick or done after `delay` ms; claims
 * are bound at once. With `hasRealAgents`, it leaves the pods of agents to somebody else.
 */
export function runKubelet(
  loop: Loop,
  resources: Resources,
  { delay, hasRealAgents }: { delay: number; hasRealAgents: boolean },
): void {
  const begun = new Map<string, number>();
  loop.control(PODS, (pod, target) => {
    if (isLost(pod)) return undefined;
    const uid = uidOf(pod);
    if (isDeleting(pod)) {
      begun.delete(uid);
      release(resources, pod);
      return undefined;
    }
    if (specOf(pod)["nodeName"] === undefined) return undefined;
    const isRestarting = phaseOf(pod) === "Running" && fateOf(pod) === "crash";
    if (phaseOf(pod) !== "Pending" && !isRestarting) return undefined;
    if (hasRealAgents && labelsOf(pod)["app"] === "skerry-agent") return undefined;
    const since = begun.get(uid);
    if (since === undefined) {
      begun.set(uid, performance.now());
      resources.updateStatus(target, "kubelet", started(pod, resources.now()));
      return delay;
    }
    if (fateOf(pod) === "stuck") return undefined;
    const restarts = count(firstContainer(pod)["restartCount"]);
    // The back-off doubles with each restart.
    const left = Math.max(delay, restarts) * 2 ** restarts - (performance.now() - since);
    if (left > 0) return left;
    begun.set(uid, performance.now());
    const isCrashing = fateOf(pod) === "crash" && specOf(pod)["restartPolicy"] !== "Never";
    if (restarts === 1 && hasExited(pod)) warnOfBackOff(resources, pod);
    resources.updateStatus(target, "kubelet", (isCrashing ? crashed : settled)(pod, resources.now()));
    return undefined;
  });
  loop.control(CLAIMS, (claim, target) => {
    if (statusOfObject(claim)["phase"] !== "Pending") return undefined;
    const { accessModes, resources: asked } = specOf(claim);
    const capacity = (asked as JsonObject | undefined)?.["requests"];
    const bound = { phase: "Bound", ...(accessModes === undefined ? {} : { accessModes }) };
    resources.updateStatus(target, "kube-controller-manager", capacity === undefined ? bound : { ...bound, capacity });
    return undefined;
  });
}

/** Its containers have ended: the grace period is over early. */
function release(resources: Resources, pod: KubeObject): void {
  if (pod.metadata["deletionGracePeriodSeconds"] === 0) return;
  const ended = { ...pod, metadata: { ...pod.metadata, deletionGracePeriodSeconds: 0 } };
  const finalizers = pod.metadata["finalizers"];
  if (Array.isArray(finalizers) && finalizers.length > 0) resources.store.put(PODS, ended);
  else resources.store.delete(PODS, ended);
}

function condition(type: string, status: boolean, now: Date, reason?: string, message?: string): JsonObject {
  return {
    type,
    status: status ? "True" : "False",
    lastTransitionTime: timestamp(now),
    ...(reason === undefined ? {} : { reason }),
    ...(message === undefined ? {} : { message }),
  };
}

function containers(pod: KubeObject, state: JsonObject, ready: boolean, restartCount: number): JsonObject[] {
  return mapsAt(specOf(pod), "containers").map((container) => ({
    name: container["name"] ?? "",
    image: container["image"] ?? "",
    imageID: "waiting" in state && restartCount === 0 ? "" : (container["image"] ?? ""),
    ready,
    started: ready,
    ...("running" in state && { containerID: newContainerId() }),
    restartCount,
    state,
  }));
}

function started(pod: KubeObject, now: Date): JsonObject {
  const unready = "containers with unready status";
  return {
    phase: "Pending",
    startTime: timestamp(now),
    conditions: [
      condition("PodScheduled", true, now),
      condition("Initialized", true, now),
      condition("ContainersReady", false, now, "ContainersNotReady", unready),
      condition("Ready", false, now, "ContainersNotReady", unready),
    ],
    containerStatuses: containers(pod, { waiting: { reason: "ContainerCreating" } }, false, 0),
  };
}

function settled(pod: KubeObject, now: Date): JsonObject {
  const { startTime } = statusOfObject(pod);
  const base = { startTime: startTime ?? timestamp(now) };
  const scheduled = [condition("PodScheduled", true, now), condition("Initialized", true, now)];
  const sick = fateOf(pod) === "crash";
  if (specOf(pod)["restartPolicy"] !== "Always") {
    const terminated = { exitCode: sick ? 1 : 0, reason: sick ? "Error" : "Completed", finishedAt: timestamp(now) };
    const reason = sick ? "PodFailed" : "PodCompleted";
    return {
      ...base,
      phase: sick ? "Failed" : "Succeeded",
      conditions: [...scheduled, condition("Ready", false, now, reason)],
      containerStatuses: containers(pod, { terminated }, false, 0),
    };
  }
  return {
    ...base,
    phase: "Running",
    podIP: "10.244.0.1",
    conditions: [...scheduled, condition("ContainersReady", true, now), condition("Ready", true, now)],
    containerStatuses: containers(pod, { running: { startedAt: timestamp(now) } }, true, 0),
  };
}

function firstContainer(pod: KubeObject): JsonObject {
  return mapsAt(statusOfObject(pod), "containerStatuses")[0] ?? {};
}

function hasExited(pod: KubeObject): boolean {
  return mapAt(firstContainer(pod), "state")?.["terminated"] !== undefined;
}

/**
 * The next status of containers that exit at once. The first restart is immediate; before each
 * later one they wait. `restartCount` rises with the start, not with the exit.
 */
function crashed(pod: KubeObject, now: Date): JsonObject {
  const isFirst = phaseOf(pod) === "Pending";
  const restarts = count(firstContainer(pod)["restartCount"]);
  const at = timestamp(now);
  const exited = {
    terminated: { exitCode: 1, reason: "Error", containerID: newContainerId(), startedAt: at, finishedAt: at },
  };
  const before = firstContainer(pod);
  const lastState = mapAt(before, hasExited(pod) ? "state" : "lastState") ?? {};
  const message = `back-off ${5 * 2 ** restarts}s restarting failed container`;
  const next =
    restarts > 0 && hasExited(pod)
      ? containers(pod, { waiting: { reason: "CrashLoopBackOff", message } }, false, restarts)
      : containers(pod, exited, false, isFirst ? 0 : restarts + 1);
  const containerStatuses = next.map((container) => ({ ...container, lastState }));
  return { ...statusOfObject(pod), phase: "Running", podIP: "10.244.0.1", containerStatuses };
}

function warnOfBackOff(resources: Resources, pod: KubeObject): void {
  const [{ name }, namespace] = [pod.metadata, namespaceOf(pod)];
  const event = {
    apiVersion: "v1",
    kind: "Event",
    metadata: { generateName: `${name}-` },
    involvedObject: { apiVersion: "v1", kind: "Pod", namespace, name, uid: uidOf(pod) },
    type: "Warning",
    reason: "BackOff",
    message: `Back-off restarting failed container ${String(firstContainer(pod)["name"])} in pod ${name}`,
  };
  resources.create(EVENTS, namespace, event, { manager: "kubelet", subresource: "", dryRun: false });
}
