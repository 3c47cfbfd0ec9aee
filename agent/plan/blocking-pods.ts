import { numberAt } from "../../shared/health/conditions.ts";
import { formatRef, groupKindOf, type ObservedPod, objectAt } from "../../shared/kubernetes/kube-object.ts";
import type { PlanInput, Step, WaitingObject } from "./apply-plan.ts";
import type { ObjectContext } from "./object-context.ts";
import { stageOf } from "./stages.ts";

/**
 * An old Pod counts as broken only after this time, because Pods are often unready for a moment
 * while another Pod of their StatefulSet is replaced.
 */
const NOT_READY_MS = 30_000;

/**
 * A StatefulSet waits for an unready Pod, even if its template has changed since. So a rollback or
 * a fix must delete that Pod. The Pod's volumes stay. Call this for an object that is already
 * applied. Returns null if no Pod blocks the object.
 */
export function blockingPodStep(context: ObjectContext, input: PlanInput): Step | WaitingObject | null {
  const { wanted, name, verdict } = context;
  const { isUpdating, committed, live, backoff, now } = input;
  if (!isUpdating || verdict.health === "healthy" || groupKindOf(wanted.ref) !== "StatefulSet.apps") return null;
  const wait = (message: string): WaitingObject => ({ reason: "deletion", object: name, message });
  const isProven = committed?.get(name) === wanted.hash;
  if (isProven && live.podsForbidden?.has(wanted.ref.namespace) === true)
    return wait(`may wait for a Pod of a failed version: ${POD_RIGHTS_FIX}; ${verdict.reason}`);
  const pod = blockingPod(context, input, isProven);
  if (pod === undefined) return null;
  if (objectAt(objectAt(wanted.object, "spec"), "updateStrategy")["type"] === "OnDelete")
    return wait(`has the strategy OnDelete: delete its Pod ${pod.ref.name}, which is outdated and not ready`);
  const retry = backoff.get(formatRef(pod.ref));
  if (retry !== undefined && retry.until > now)
    return { reason: "backoff", object: formatRef(pod.ref), message: retry.message };
  return { do: "delete", stage: stageOf(pod.ref), ref: pod.ref, uid: pod.uid, because: "blocking" };
}

export const POD_RIGHTS_FIX = "delete that Pod, or run `skerry-agent install` to give the agent this right";

/**
 * Returns the Pod with the highest ordinal, where the controller starts too. `isProven` means that
 * the template belongs to the committed version.
 */
function blockingPod(
  { wanted, name, observed }: ObjectContext,
  { live, now }: PlanInput,
  isProven: boolean,
): ObservedPod | undefined {
  const revision = observed?.podRevision;
  const pods = live.pods?.get(name) ?? [];
  // A new template must not spread to more Pods while a Pod with that template is not ready.
  const isUnderWay = pods.some((pod) => pod.deleting || (pod.revision === revision && !pod.isReady));
  if (revision === undefined || (isUnderWay && !isProven)) return undefined;
  const spec = objectAt(wanted.object, "spec");
  const partition = numberAt(objectAt(objectAt(spec, "updateStrategy"), "rollingUpdate"), "partition");
  const first = numberAt(objectAt(spec, "ordinals"), "start") + partition;
  return pods
    .filter((pod) => pod.revision !== revision && !pod.isReady && !pod.deleting && ordinalOf(pod) >= first)
    .filter((pod) => isProven || isBroken(pod, now))
    .toSorted((a, b) => ordinalOf(b) - ordinalOf(a))[0];
}

function isBroken({ problem, startingSince }: ObservedPod, now: number): boolean {
  if (problem !== null && problem.kind !== "unready") return true;
  return startingSince !== null && now - startingSince >= NOT_READY_MS;
}

function ordinalOf({ ref: { name } }: ObservedPod): number {
  return Number(name.slice(name.lastIndexOf("-") + 1));
}
