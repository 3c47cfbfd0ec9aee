import { podReason } from "../../shared/health/pod-status.ts";
import { type KubeObject, objectAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import type { Clock } from "../../shared/ports.ts";
import type { Kube } from "../kube/kube.ts";
import { applyObjects, removeObject } from "./apply-install.ts";
import { pollUntil } from "./poll.ts";

/**
 * Runs the Pod that `checkPodObject` builds. Returns why the Pod does not start, or null. Throws
 * `KubeError`.
 */
export async function checkImage(kube: Kube, pod: KubeObject, clock: Clock, withinMs: number): Promise<string | null> {
  const ref = refOf(pod);
  // An installer that was killed may have left its Pod behind.
  await removeObject(kube, await kube.get(ref), 0);
  await applyObjects(kube, [pod], clock);
  let problem: string | null = null;
  const isOver = await pollUntil(clock, withinMs, async () => {
    const live = await kube.get(ref);
    problem = live === null ? `the Pod ${ref.name} was deleted` : podReason(live);
    return problem !== null || objectAt(live ?? {}, "status")["phase"] !== "Pending";
  });
  await removeObject(kube, await kube.get(ref), 0);
  return isOver ? problem : "it is not on the node yet; on a slow link, give more time with --within";
}

/** A release build sets this to the image of its version. Other builds leave it unset. */
declare const SKERRY_AGENT_IMAGE: string | undefined;

export const DEFAULT_IMAGE: string | null =
  typeof SKERRY_AGENT_IMAGE === "undefined" || SKERRY_AGENT_IMAGE === "" ? null : SKERRY_AGENT_IMAGE;
