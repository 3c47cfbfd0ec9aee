import { type JsonObject, type KubeObject, objectAt, objectsAt, type PodProblem } from "../kubernetes/kube-object.ts";
import { condition, numberAt } from "./conditions.ts";
import { STARTING } from "./health-workloads.ts";

/**
 * The messages of this module go into reports and events, so they never quote the output of a
 * program. They contain no Pod name and no counter, so that sites with the same problem send the
 * same message.
 */

const MAX_MESSAGE_LENGTH = 150;

/** Returns why an unready Pod does not run, or null if the Pod is only being created. */
export function podProblem(pod: KubeObject): PodProblem | null {
  const status = objectAt(pod, "status");
  const scheduled = condition(status, "PodScheduled");
  if (scheduled?.["status"] === "False") return { kind: "blocked", container: null, message: quote(scheduled) };
  if (typeof status["reason"] === "string") return { kind: "blocked", container: null, message: quote(status) };
  const problems = containerStatuses(pod)
    .map((container) => containerProblem(pod, container))
    .filter((problem) => problem !== null);
  return problems.find(({ kind }) => kind !== "unready") ?? problems[0] ?? null;
}

export function containerStatuses(pod: KubeObject): JsonObject[] {
  return ["initContainerStatuses", "containerStatuses"].flatMap((list) => objectsAt(objectAt(pod, "status"), list));
}

/** Returns true if the container has ended although it should not, and is not running again yet. */
export function isDown(pod: KubeObject, container: JsonObject): boolean {
  const state = objectAt(container, "state");
  if (objectAt(state, "waiting")["reason"] === "CrashLoopBackOff") return true;
  const { exitCode } = objectAt(state, "terminated");
  return exitCode !== undefined && (exitCode !== 0 || runsForever(pod, container));
}

/** Returns a text such as `container till exited with code 137 (OOMKilled)`. */
export function describeExit(container: JsonObject): string {
  const { exitCode, reason } = lastExitOf(container);
  const code = exitCode === undefined ? "" : ` with code ${String(exitCode)}`;
  const isTelling = typeof reason === "string" && reason !== "Error" && reason !== "Completed";
  return `container ${String(container["name"])} exited${code}${isTelling ? ` (${reason})` : ""}`;
}

/** Returns an empty object if the container has never ended. */
export function lastExitOf(container: JsonObject): JsonObject {
  const state = objectAt(container, "state");
  return objectAt("terminated" in state ? state : objectAt(container, "lastState"), "terminated");
}

/** After the crash of one container, the rule `RestartAllContainers` ends all of the Pod. */
export function wasRestartedWithPod(container: JsonObject): boolean {
  return lastExitOf(container)["reason"] === "RestartingAllContainers";
}

function containerProblem(pod: KubeObject, status: JsonObject): PodProblem | null {
  const container = String(status["name"]);
  const hasRestarted = numberAt(status, "restartCount") > 0;
  if (isDown(pod, status)) {
    // During a backoff, the kubelet shows the container alternately as terminated and as waiting.
    return {
      kind: "crashed",
      container,
      message: `${hasRestarted ? "CrashLoopBackOff: " : ""}${describeExit(status)}`,
    };
  }
  const state = objectAt(status, "state");
  const waiting = objectAt(state, "waiting");
  if (!STARTING.has(waiting["reason"]))
    return { kind: "blocked", container, message: describeWait(container, waiting) };
  if (!("running" in state) || status["ready"] === true) return null;
  const step = isInit(pod, status) && !runsForever(pod, status) ? "finished" : `passed its ${probeOf(status)} probe`;
  return { kind: "unready", container, message: `container ${container} has not ${step}` };
}

function probeOf({ started }: JsonObject): string {
  return started === false ? "startup" : "readiness";
}

function describeWait(container: string, waiting: JsonObject): string {
  const { reason } = waiting;
  // The kubelet alternates between these two reasons with each attempt. Their messages can contain
  // signed URLs, so they are not quoted.
  if (reason === "ErrImagePull" || reason === "ImagePullBackOff")
    return `ImagePullBackOff: container ${container} cannot pull its image`;
  // This message names a missing Secret or key. Other messages can quote a command or its
  // environment.
  if (reason === "CreateContainerConfigError") return quote(waiting);
  return `${String(reason)}: container ${container} cannot start`;
}

function isInit(pod: KubeObject, container: JsonObject): boolean {
  return objectsAt(objectAt(pod, "status"), "initContainerStatuses").includes(container);
}

export function runsForever(pod: KubeObject, container: JsonObject): boolean {
  const spec = objectAt(pod, "spec");
  const init = objectsAt(spec, "initContainers").find(({ name }) => name === container["name"]);
  return spec["restartPolicy"] === "Always" && (init ?? spec)["restartPolicy"] === "Always";
}

/**
 * Quotes only the first sentence. The following sentences are about preemption, or contain numbers
 * that keep changing.
 */
function quote({ reason, message }: JsonObject): string {
  const [sentence = ""] = typeof message === "string" ? message.split(/\.(?: |$)| \(pod: /) : [];
  return sentence === "" ? String(reason) : `${String(reason)}: ${sentence.slice(0, MAX_MESSAGE_LENGTH)}`;
}
