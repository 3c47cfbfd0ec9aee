import type { PodProblem } from "../../shared/kubernetes/kube-object.ts";
import type { Suspect } from "./pod-health.ts";

/** Warnings that say no more than the status of the Pod or Job. */
const REPEATING = /^(?:BackOff|Failed|FailedScheduling|Unhealthy|BackoffLimitExceeded|DeadlineExceeded)$/;
/** Only these two probes make the kubelet stop a container. */
const FAILED_PROBE = /^Unhealthy: (Liveness|Startup) probe /;
const STOPPED_BY_SIGNAL = / code (?:0|137|143)\b(?! \()/;

/**
 * Puts the cause in front of the `message` with which a version fails, because tables and alerts
 * cut off the end. From `warnings` it takes only the fixed reasons of Kubernetes, and no free text.
 */
export function describeCause(
  message: string,
  { name, problem, verdict }: Pick<Suspect, "name" | "problem" | "verdict">,
  warnings: readonly string[],
): string {
  const cause = problem === null ? lastReason(warnings) : `${problem.message}${failedProbe(problem, warnings)}`;
  if (cause === undefined) return message;
  const isRepeated = problem !== null && verdict.health !== "healthy" && verdict.reason.endsWith(problem.message);
  const rest = (isRepeated ? message.replace(`${name} ${verdict.reason}`, "") : message).replace(`${name} `, "");
  const context = rest.split(": ").filter((part) => part !== "");
  return `${cause}, in ${name}${context.length === 0 ? "" : `; ${context.join(": ")}`}`;
}

function failedProbe({ kind, message }: PodProblem, warnings: readonly string[]): string {
  const probe = warnings.map((warning) => FAILED_PROBE.exec(warning)?.[1]).findLast(Boolean);
  // A startup probe also fails a few times during a successful start.
  if (probe === "Startup" && !STOPPED_BY_SIGNAL.test(message)) return "";
  return kind !== "crashed" || probe === undefined ? "" : `, its ${probe.toLowerCase()} probe failed`;
}

/** Returns a reason such as `FailedMount` or `FailedCreate`. */
function lastReason(warnings: readonly string[]): string | undefined {
  return warnings
    .flatMap((warning) => /^([A-Z][A-Za-z]{0,60}): /.exec(warning)?.[1] ?? [])
    .findLast((reason) => !REPEATING.test(reason));
}
