import { stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { condition, isTrue, numberAt } from "../../shared/health/conditions.ts";
import { containerStatuses, isDown, podProblem } from "../../shared/health/pod-problem.ts";
import {
  formatRef,
  groupKindOf,
  type JsonObject,
  type KubeObject,
  type ObjectRef,
  type ObservedObject,
  type ObservedPod,
  objectAt,
  objectsAt,
  refOf,
} from "../../shared/kubernetes/kube-object.ts";
import type { KindRef } from "../kube/kube.ts";
import { type SeenExit, summariseCrashes } from "./pod-crashes.ts";

/** The `podRevision` of a workload whose Pods are all current. */
export const EVERY_REVISION = "*";

/**
 * A Pod that had been unready for this long when another Pod was created does not count as starting
 * together with it.
 */
const STARTING_BEFORE_MS = 300_000;
/**
 * A Pod can wait a moment for its volume or its Secret. After this time, it no longer counts as
 * starting.
 */
const BLOCKED_MS = 120_000;

const WORKLOADS: ReadonlySet<string> = new Set([
  "Deployment.apps",
  "StatefulSet.apps",
  "DaemonSet.apps",
  "ReplicaSet.apps",
  "ReplicationController",
  "Job.batch",
  "Pod",
]);

export function hasPods(kind: KindRef): boolean {
  return WORKLOADS.has(groupKindOf(kind));
}

export function isJob(workload: string): boolean {
  return workload.startsWith("batch/v1 Job ");
}

/**
 * Returns a name such as `apps/v1 Deployment shop/till`. A Pod without a controller is its own
 * workload.
 */
export function workloadOf(pod: KubeObject): string {
  return formatRef(workloadRefOf(pod));
}

function workloadRefOf(pod: KubeObject): ObjectRef {
  const owner = ownerRefOf(pod);
  if (owner === undefined) return refOf(pod);
  // A Deployment names its ReplicaSets with this suffix, so the agent needs no permission to read
  // them.
  const suffix = `-${String(objectAt(pod.metadata, "labels")["pod-template-hash"])}`;
  if (owner.kind !== "ReplicaSet" || !owner.name.endsWith(suffix)) return owner;
  return { ...owner, kind: "Deployment", name: owner.name.slice(0, -suffix.length) };
}

/**
 * Returns the controller of an object. An owner reference has no namespace, so the result has that
 * of the object, even if the controller is cluster-scoped.
 */
export function ownerRefOf(object: KubeObject): ObjectRef | undefined {
  const owner = controllerOf(object);
  if (owner === undefined) return undefined;
  const [apiVersion, kind, name] = [String(owner["apiVersion"]), String(owner["kind"]), String(owner["name"])];
  return { apiVersion, kind, namespace: refOf(object).namespace, name };
}

export function isCronJob(kind: KindRef): boolean {
  return groupKindOf(kind) === "CronJob.batch";
}

/**
 * Returns true if the workload creates no new Pod before the old Pod is gone. A Pod on a node that
 * is down never goes, because only its kubelet can confirm its end.
 */
export function waitsForOldPods(workload: KubeObject): boolean {
  const kind = groupKindOf(workload);
  if (kind === "Deployment.apps") return objectAt(objectAt(workload, "spec"), "strategy")["type"] === "Recreate";
  return kind === "StatefulSet.apps" || kind === "DaemonSet.apps" || kind === "Pod";
}

/**
 * Returns the `revision` of the Pods that have the workload's current template, or undefined while
 * it is unknown.
 */
export function podRevisionOf(workload: KubeObject): string | undefined {
  if (!hasPods(workload)) return undefined;
  const { kind, metadata } = workload;
  if (kind !== "Deployment" && kind !== "StatefulSet" && kind !== "DaemonSet") return textAt(metadata, "uid");
  const status = objectAt(workload, "status");
  if (status["observedGeneration"] !== metadata["generation"]) return undefined;
  if (kind === "StatefulSet") return textAt(status, "updateRevision");
  const updated = numberAt(status, kind === "Deployment" ? "updatedReplicas" : "updatedNumberScheduled");
  if (updated === numberAt(status, kind === "Deployment" ? "replicas" : "currentNumberScheduled"))
    return EVERY_REVISION;
  if (kind === "DaemonSet")
    return textAt(objectAt(metadata, "annotations"), "deprecated.daemonset.template.generation");
  // Once the new ReplicaSet has a Pod, each message of this condition quotes its name.
  return updated === 0 ? undefined : /"(.+)"/.exec(String(condition(status, "Progressing")?.["message"]))?.[1];
}

/** A Job gets the Pod spec of its CronJob's template unchanged, so their hashes are the same. */
export function podSpecHash(job: JsonObject): string {
  return sha256Hex(stringifySorted(objectAt(objectAt(objectAt(job, "spec"), "template"), "spec")));
}

export function hasCurrentTemplate(pod: ObservedPod, { podRevision }: ObservedObject): boolean {
  return podRevision === EVERY_REVISION || podRevision === pod.revision;
}

/** Says whether a Pod is starting, and why it is not ready. */
export type PodStart = Pick<ObservedPod, "isReady" | "deleting" | "hasEnded" | "problem" | "startingSince">;
/** What decides whether the Pods of other workloads may be waiting for a Pod. */
export type OtherPod = Pick<ObservedPod, "workload" | "problem" | "startingSince">;

export function startOf(pod: KubeObject, workload: string, previous: PodStart | undefined, now: number): PodStart {
  const status = objectAt(pod, "status");
  const { phase } = status;
  const isReady = isTrue(condition(status, "Ready"));
  const deleting = pod.metadata["deletionTimestamp"] !== undefined;
  const hasEnded = phase === "Succeeded" || phase === "Failed";
  const problem = isReady || phase === "Succeeded" ? null : podProblem(pod);
  const isStarting = !deleting && !hasEnded && problem?.kind !== "crashed" && (!isReady || isJob(workload));
  return { isReady, deleting, hasEnded, problem, startingSince: isStarting ? (previous?.startingSince ?? now) : null };
}

export function nodeOf(pod: KubeObject): string | undefined {
  return textAt(objectAt(pod, "spec"), "nodeName");
}

/**
 * `previous` is the last observation of the same Pod, `exits` are the ends of its containers that
 * the agent has seen, and `now` is a monotonic time in ms.
 */
export function observePod(
  pod: KubeObject,
  previous: ObservedPod | undefined,
  exits: readonly SeenExit[],
  now: number,
): ObservedPod {
  const workload = workloadOf(pod);
  return {
    ref: refOf(pod),
    uid: String(pod.metadata["uid"]),
    workload,
    revision: revisionOf(pod),
    ...startOf(pod, workload, previous, now),
    ...summariseCrashes(exits),
    createdAt: previous?.createdAt ?? (hasRestarted(pod) ? Number.NEGATIVE_INFINITY : now),
    ...placeOf(pod),
    ...tolerationsOf(pod),
  };
}

function tolerationsOf(pod: KubeObject): Pick<ObservedPod, "tolerations"> {
  const tolerations = objectsAt(objectAt(pod, "spec"), "tolerations").filter((each) => !("tolerationSeconds" in each));
  return tolerations.length === 0 ? {} : { tolerations };
}

/**
 * The scheduler's message describes a node that is not ready as tainted, or as unschedulable if the
 * node is cordoned too.
 */
const LEFT_OUT = /untolerated taint|were unschedulable/;

function placeOf(pod: KubeObject): Pick<ObservedPod, "node" | "reachedNodeAt" | "unscheduled"> {
  const [spec, status] = [objectAt(pod, "spec"), objectAt(pod, "status")];
  const [node, startTime] = [nodeOf(pod), textAt(status, "startTime")];
  if (node) return { node, ...(startTime !== undefined && { reachedNodeAt: Date.parse(startTime) }) };
  return LEFT_OUT.test(String(condition(status, "PodScheduled")?.["message"])) ? { unscheduled: spec } : {};
}

/**
 * An application may keep exiting until its database has started, or until a Job has migrated the
 * database.
 */
export function mayWaitFor(others: Iterable<OtherPod>, workload: string, createdAt: number, now: number): boolean {
  return [...others].some(
    (other) =>
      other.workload !== workload &&
      other.startingSince !== null &&
      other.startingSince > (other.problem?.kind === "blocked" ? now - BLOCKED_MS : createdAt - STARTING_BEFORE_MS),
  );
}

function hasRestarted(pod: KubeObject): boolean {
  return containerStatuses(pod).some((status) => numberAt(status, "restartCount") > 0 || isDown(pod, status));
}

function revisionOf(pod: KubeObject): string {
  const owner = controllerOf(pod) ?? pod.metadata;
  const labels = objectAt(pod.metadata, "labels");
  if (owner["kind"] === "StatefulSet") return textAt(labels, "controller-revision-hash") ?? "";
  if (owner["kind"] === "DaemonSet") return textAt(labels, "pod-template-generation") ?? "";
  return textAt(owner, owner["kind"] === "ReplicaSet" && "pod-template-hash" in labels ? "name" : "uid") ?? "";
}

function controllerOf({ metadata }: KubeObject): JsonObject | undefined {
  return objectsAt(metadata, "ownerReferences").find(({ controller }) => controller === true);
}

function textAt(parent: JsonObject, key: string): string | undefined {
  const value = parent[key];
  return typeof value === "string" ? value : undefined;
}
