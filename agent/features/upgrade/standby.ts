import { AGENT_NAMESPACE } from "../../../shared/contract/documents/root.ts";
import { podReason, podStatus } from "../../../shared/health/pod-status.ts";
import type { Log } from "../../../shared/ports.ts";
import { type Kube, KubeError } from "../../kube/kube.ts";

/**
 * This is more than a restart of the node needs, and is reached at the fourth consecutive crash.
 */
const MAX_DOWN_SECONDS = 60;

/**
 * What the old agent has seen of the new agent's probation. It counts its own checks, one per
 * second, so that time without power or without the API server does not count.
 */
export interface Standby {
  seconds: number;
  /** The number of seconds in which no agent held the lock on the volume. */
  downSeconds: number;
}

/** Returns why the old agent takes the site back, or null while it keeps waiting. */
export function rollbackReason({ seconds, downSeconds }: Standby, probationSeconds: number): string | null {
  if (downSeconds >= MAX_DOWN_SECONDS) return `the new agent was down for ${MAX_DOWN_SECONDS} s after it took over`;
  if (seconds - downSeconds < probationSeconds) return null;
  return "the new agent took over, but was not healthy before the deadline";
}

/** Appends why the Pod of this Deployment does not run, if the agent may read Pods. */
export async function withPodReason(
  reason: string,
  deployment: string,
  { kube, log }: { kube: Pick<Kube, "list">; log: Log },
): Promise<string> {
  const selection = { namespace: AGENT_NAMESPACE, labels: `deployment=${deployment}` };
  try {
    const { objects } = await kube.list({ apiVersion: "v1", kind: "Pod" }, selection);
    const pod = objects.find((each) => podReason(each) !== null);
    if (pod === undefined) return reason;
    // This reason includes the end of the new agent's log, so it is only logged at the site.
    log.warn({ deployment, words: podReason(pod) }, "the new agent does not run");
    return `${reason}: ${podStatus(pod).reason}`;
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    return `${reason}; cannot read its Pod: ${error.message}`;
  }
}
