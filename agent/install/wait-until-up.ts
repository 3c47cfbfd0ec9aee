import { podReason, podStatus } from "../../shared/health/pod-status.ts";
import { agentDeploymentRef } from "../../shared/kubernetes/agent-deployment.ts";
import type { Clock } from "../../shared/ports.ts";
import { readActingLease } from "../features/upgrade/acting-lease.ts";
import type { Kube } from "../kube/kube.ts";
import { AGENT_NAME } from "./agent-objects.ts";
import { isOfFirstDeployment, isUp } from "./plan-install.ts";
import { pollUntil } from "./poll.ts";
import { agentPods } from "./read-present.ts";

const MAX_RESTARTS = 2;

/**
 * Returns null when the agent is ready. Returns why it is not ready after `withinMs`, or as soon as
 * it crashes repeatedly. Throws `KubeError`.
 */
export async function waitUntilUp(
  kube: Pick<Kube, "get" | "list">,
  clock: Clock,
  withinMs: number,
  onProblem: (problem: string) => void,
): Promise<string | null> {
  let problem: string | null = null;
  const restartsBefore = new Map<string, number>();
  await pollUntil(clock, withinMs, async () => {
    // A repaired agent may hand over to the version of its bundle before its own Pod is ready.
    const acting = (await readActingLease(kube))?.holder ?? AGENT_NAME;
    const deployment = await kube.get(agentDeploymentRef(acting));
    if (deployment !== null && isUp(deployment)) {
      problem = null;
      return true;
    }
    const pods = (await agentPods(kube)).filter(isOfFirstDeployment);
    const failing = pods.find((pod) => podReason(pod) !== null);
    const now = (failing && podReason(failing)) ?? "no pod of the agent is ready yet";
    if (now !== problem) onProblem(now);
    problem = now;
    if (failing === undefined) return false;
    // Only new restarts count, because this may still be the Pod from before the installation.
    const { name, restarts } = podStatus(failing);
    const before = restartsBefore.get(name) ?? restarts;
    restartsBefore.set(name, before);
    return restarts - before >= MAX_RESTARTS;
  });
  return problem;
}
