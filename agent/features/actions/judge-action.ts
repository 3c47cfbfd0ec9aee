import type { ActionRun } from "../../../shared/contract/messages/action-run.ts";
import { formatExactDuration } from "../../../shared/format-duration.ts";
import { condition } from "../../../shared/health/conditions.ts";
import { containerStatuses, lastExitOf, podProblem } from "../../../shared/health/pod-problem.ts";
import { type JsonObject, type KubeObject, objectAt, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import type { ActionRunRecord } from "../operations/operation-history.ts";

export type ActionVerdict = Pick<ActionRun, "state" | "exitCode" | "message">;

export interface LiveAction {
  job: KubeObject | null;
  pod: KubeObject | null;
}

/** The kubelet makes up an exit code with these reasons when it has lost a container. */
const LOST: ReadonlySet<unknown> = new Set(["Unknown", "ContainerStatusUnknown"]);

/** Says how far a run has come. `now` is the running time of the history of operations. */
export function judgeAction(
  live: LiveAction,
  { at, timeoutMs }: Pick<ActionRunRecord, "at" | "timeoutMs">,
  now: number,
): ActionVerdict {
  const { job, pod } = live;
  if (job === null) return withoutCode("unknown", "has no result, because its Job is gone or was never created");
  const status = objectAt(job, "status");
  const failure = condition(status, "Failed") ?? condition(status, "FailureTarget");
  const timeout = formatExactDuration(timeoutMs / 1000);
  const stopped = withoutCode("failed", `was stopped after its timeout of ${timeout}`);
  const container = currentContainer(live);
  const exit = lastExitOf(container ?? {});
  if (failure?.["reason"] === "DeadlineExceeded") {
    // The agent was down at the deadline, so it cannot know whether the container had ended before.
    if (pod === null)
      return withoutCode("unknown", `has no result, because its Pod was deleted after its timeout of ${timeout}`);
    if (!hasEndedByItself(job, pod, exit)) return stopped;
  }
  if (exit["exitCode"] === 0 || condition(status, "Complete") !== undefined)
    return { state: "succeeded", exitCode: 0, message: "succeeded with exit code 0" };
  const problem = pod === null ? "Kubernetes has not created its Pod" : podProblem(pod)?.message;
  const { phase, reason } = objectAt(pod ?? {}, "status");
  if (phase === "Failed" && reason !== undefined) return withoutCode("failed", `was ended by its node (${problem})`);
  if (exit["exitCode"] !== undefined) return judgeExit(exit);
  if (failure !== undefined) return withoutCode("unknown", "has no result, because its Pod was deleted");
  const isLate = now - at >= timeoutMs;
  if ("running" in objectAt(container ?? {}, "state")) return isLate ? stopped : withoutCode("running", "is running");
  const cause = problem === undefined ? "" : ` (${problem})`;
  return isLate
    ? withoutCode("failed", `did not start within ${timeout}${cause}`)
    : withoutCode("running", `has not started yet${cause}`);
}

/**
 * Returns the status of the first init container that has not succeeded, or else of the main
 * container. Only the Job's own containers count, because a service mesh adds some that never end.
 */
export function currentContainer({ job, pod }: LiveAction): JsonObject | undefined {
  if (job === null || pod === null) return undefined;
  const spec = objectAt(objectAt(objectAt(job, "spec"), "template"), "spec");
  const statuses = [...objectsAt(spec, "initContainers"), ...objectsAt(spec, "containers")].map(({ name }) =>
    containerStatuses(pod).find((status) => status["name"] === name),
  );
  return statuses.find((status) => lastExitOf(status ?? {})["exitCode"] !== 0) ?? statuses.at(-1);
}

/**
 * After a reboot, Kubernetes can fail a Job for its deadline although the container had ended in
 * time. But a container that Kubernetes has stopped at the deadline may exit with 0, too.
 */
function hasEndedByItself(job: KubeObject, pod: KubeObject, { exitCode, finishedAt }: JsonObject): boolean {
  if (exitCode === undefined) return false;
  if (pod.metadata["deletionTimestamp"] === undefined) return true;
  const startedAt = Date.parse(String(objectAt(job, "status")["startTime"]));
  return Date.parse(String(finishedAt)) < startedAt + Number(objectAt(job, "spec")["activeDeadlineSeconds"]) * 1000;
}

function judgeExit({ exitCode, reason = "Error" }: JsonObject): ActionVerdict {
  if (LOST.has(reason))
    return withoutCode("unknown", "has no exit code, because its node lost the container, as in a reboot");
  const cause = reason === "Error" ? "" : ` (${String(reason)})`;
  return { state: "failed", exitCode: Number(exitCode), message: `failed with exit code ${String(exitCode)}${cause}` };
}

function withoutCode(state: ActionVerdict["state"], message: string): ActionVerdict {
  return { state, exitCode: null, message };
}
