import { POD_REASON_MAX_LENGTH, type SitePod } from "../contract/messages/site-objects.ts";
import { type DownNode, type JsonObject, type KubeObject, objectAt, objectsAt } from "../kubernetes/kube-object.ts";
import { condition, numberAt } from "./conditions.ts";
import { pod as podHealth, STARTING } from "./health-workloads.ts";
import { containerStatuses } from "./pod-problem.ts";

/**
 * A termination message can be the end of a log. Its last part is kept, because that says why the
 * program ended.
 */
const LOG_MAX_LENGTH = 500;

/**
 * Describes a Pod as `kubectl get pods` does, with the reason why it does not run. The result goes
 * to the hub, so it contains no termination message.
 */
export function podStatus(pod: KubeObject): SitePod {
  const spec = objectAt(pod, "spec");
  const status = objectAt(pod, "status");
  const { health } = podHealth(pod, spec, status);
  const reason = reasonOf(pod, exitOf);
  const sidecars = objectsAt(spec, "initContainers").filter(({ restartPolicy }) => restartPolicy === "Always");
  const running = [...sidecars, ...objectsAt(spec, "containers")].map(({ name }) => name);
  const containers = containerStatuses(pod);
  const ready = containers.filter(
    (container) => container["ready"] === true && running.includes(container["name"] ?? ""),
  );
  return {
    name: pod.metadata.name,
    phase: pod.metadata["deletionTimestamp"] === undefined ? String(status["phase"] ?? "Unknown") : "Terminating",
    ...(health !== "healthy" && { health }),
    ready: [ready.length, running.length],
    restarts: containers.reduce((sum, container) => sum + numberAt(container, "restartCount"), 0),
    ...(reason !== null && { reason: reason.slice(0, POD_REASON_MAX_LENGTH).toWellFormed() }),
  };
}

/**
 * On a node that is down, a Pod's status is only the last report of a kubelet that no longer
 * answers.
 */
export function currentPodStatus(pod: KubeObject, downNodes: readonly DownNode[]): SitePod {
  const last = podStatus(pod);
  const down = downNodes.find(({ name }) => name === objectAt(pod, "spec")["nodeName"]);
  if (down === undefined || last.phase === "Succeeded" || last.phase === "Failed") return last;
  return {
    ...last,
    phase: last.phase === "Terminating" ? last.phase : "Unknown",
    health: "progressing",
    ready: [0, last.ready[1]],
    reason: `node ${down.name} is not ready`.slice(0, POD_REASON_MAX_LENGTH),
  };
}

/**
 * Returns why the Pod does not run, quoting the scheduler, the kubelet or the program that ended.
 * Returns null if the Pod runs, has completed or is starting.
 */
export function podReason(pod: KubeObject): string | null {
  return reasonOf(pod, exitWithMessage);
}

type DescribeEnd = (terminated: JsonObject) => string;

function reasonOf(pod: KubeObject, endOf: DescribeEnd): string | null {
  const status = objectAt(pod, "status");
  const scheduled = condition(status, "PodScheduled");
  if (scheduled?.["status"] === "False") return quote(scheduled);
  if (typeof status["reason"] === "string") return quote(status);
  const containers = containerStatuses(pod);
  for (const container of containers) {
    const reason = containerReason(container, endOf);
    if (reason !== null) return containers.length === 1 ? reason : `container ${String(container["name"])}: ${reason}`;
  }
  return null;
}

function containerReason(container: JsonObject, endOf: DescribeEnd): string | null {
  const state = objectAt(container, "state");
  const terminated = objectAt(state, "terminated");
  if (container["ready"] === true || terminated["exitCode"] === 0) return null;
  if (terminated["exitCode"] !== undefined) return endOf(terminated);
  const waiting = objectAt(state, "waiting");
  const last = objectAt(objectAt(container, "lastState"), "terminated");
  const hasFailed = numberAt(last, "exitCode") !== 0;
  if (STARTING.has(waiting["reason"])) return hasFailed ? `restarted after ${endOf(last)}` : null;
  // The kubelet's own message only says how long it waits.
  return waiting["reason"] === "CrashLoopBackOff" && hasFailed ? `CrashLoopBackOff: ${endOf(last)}` : quote(waiting);
}

function exitOf({ reason, exitCode }: JsonObject): string {
  return `${String(reason ?? "ended")} (exit code ${String(exitCode)})`;
}

/** Returns a text such as `Error (exit code 1): cannot open the database`. */
function exitWithMessage(terminated: JsonObject): string {
  const { message } = terminated;
  const text = typeof message === "string" ? message.trim() : "";
  const end = text.length > LOG_MAX_LENGTH ? `...${text.slice(-LOG_MAX_LENGTH)}` : text;
  return quote({ reason: exitOf(terminated), message: end });
}

function quote({ reason, message }: JsonObject): string {
  return [reason, message].filter((part) => typeof part === "string" && part !== "").join(": ");
}
