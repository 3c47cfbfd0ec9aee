import { isAgentDeployment } from "../../shared/kubernetes/agent-deployment.ts";
import { formatRef, groupKindOf, type ObjectRef, unseenReason } from "../../shared/kubernetes/kube-object.ts";
import { scaleTargetOf } from "../../shared/kubernetes/replicas.ts";
import { isProtected, mayDelete } from "../../shared/render/data-protection.ts";
import type { InventoryRow } from "../store/store.ts";
import type { PlanInput, Step, WaitingObject } from "./apply-plan.ts";
import { deletionMessage } from "./apply-step.ts";
import { owningBundle, pendingBundle } from "./ownership.ts";
import { isCustomResource, isJob, isUsedByPods, stageOf } from "./stages.ts";

const PRUNE_STAGE = 100;
const BEFORE_ALL_STAGES = -1;

/** How far a version has come, in this order. */
const MILESTONES = ["started", "applied", "healthy", "committed"] as const;
export type Milestone = (typeof MILESTONES)[number];

interface PrunedObject {
  name: string;
  ref: ObjectRef;
  /** The committed version does not have it, so no rollback needs it. */
  isAbandoned: boolean;
  /** An object of the version cannot be applied until it is gone. */
  isInTheWay: boolean;
  step: Step | WaitingObject;
}

/** As in `ApplyPlan`. */
interface PrunePlan {
  steps: Step[];
  waiting: WaitingObject[];
  leftOver: WaitingObject[];
}

/**
 * Deletes objects that the version does not have. `rows`: their inventory; nothing else is ever
 * pruned. `inTheWay`: names of those that an apply waits for.
 */
export function prune(
  input: PlanInput,
  rows: ReadonlyMap<string, InventoryRow>,
  reached: Milestone,
  inTheWay: ReadonlySet<string> = new Set(),
): PrunePlan {
  const successors = successorsOf(input, rows);
  const objects = [...rows].map(([name, row]): PrunedObject => {
    const ref = row.object;
    const isAbandoned = input.committed?.has(name) === false && !isProtected(ref);
    const forget = { do: "forget", stage: PRUNE_STAGE, ref, gone: false } as const;
    // The cluster has never accepted it and does not show its kind: a mistake of a failed version.
    const isUnknown = reached === "committed" && row.uid === null && unseenReason(input.live, ref) !== undefined;
    return {
      name,
      ref,
      isAbandoned,
      isInTheWay: inTheWay.has(name),
      step: isUnknown || successors.has(identityOf(ref)) ? forget : pruneStep(name, row, input),
    };
  });
  const breaker = breakerOf(objects, input);
  const lastStage = lastAllowedStage(objects);
  const result: PrunePlan = { steps: [], waiting: breaker === null ? [] : [breaker], leftOver: [] };
  for (const object of objects) {
    if (breaker !== null && isDeletion(object) && !object.isAbandoned) continue;
    const step = stepNow(object, input, reached, lastStage);
    if ("do" in step) result.steps.push(step);
    // An object that cannot be seen may exceed `prune.share`.
    else if (step.reason === "watch" && input.committed?.has(object.name) !== false) result.waiting.push(step);
    else result.leftOver.push(step);
  }
  return result;
}

/** An object stays the same one when a version writes it with another `apiVersion`. */
export function identityOf(ref: ObjectRef): string {
  return `${groupKindOf(ref)} ${ref.namespace}/${ref.name}`;
}

/** The identities of desired objects that may be among the rows under another `apiVersion`. */
function successorsOf({ desired }: PlanInput, rows: ReadonlyMap<string, InventoryRow>): ReadonlySet<string> {
  const names = new Set([...rows.values()].map(({ object }) => object.name));
  return new Set(
    desired.objects.filter(({ ref }) => names.has(ref.name) && !isJob(ref)).map(({ ref }) => identityOf(ref)),
  );
}

function isDeletion({ step }: PrunedObject): boolean {
  return "do" in step && step.do === "delete";
}

/** Abandoned objects do not count: a failed version must not use up the share of the next one. */
function breakerOf(objects: readonly PrunedObject[], input: PlanInput): WaitingObject | null {
  const { desired, pruneShare, removesBundle } = input;
  const count = objects.filter((object) => isDeletion(object) && !object.isAbandoned).length;
  // The objects of both versions: the same number in a dry run, before the commit and after it.
  const kept = objects.filter(({ step, isAbandoned }) => !("do" in step || isAbandoned)).length;
  const total = desired.objects.length + count + kept;
  if (count === 0 || ((desired.objects.length > 0 || removesBundle) && count <= pruneShare * total)) return null;
  const limit = `the bundle allows ${Math.round(pruneShare * 100)} % (prune.share)`;
  return { reason: "breaker", object: "", message: `${count} of ${total} objects would be deleted, ${limit}` };
}

function stepNow(object: PrunedObject, input: PlanInput, reached: Milestone, lastStage: number): Step | WaitingObject {
  const { name, ref, step } = object;
  if (!("do" in step)) return step;
  const due = dueAt(object, input);
  if (MILESTONES.indexOf(reached) < MILESTONES.indexOf(due)) {
    const action = step.do === "delete" ? "is deleted" : "leaves the inventory";
    return { reason: "apply", object: name, message: `${action} when the version is ${due}` };
  }
  if (step.do === "delete" && step.stage > lastStage)
    return { reason: "order", object: name, message: "is deleted after the custom resources" };
  return due === "started" && !isJob(ref) ? { ...step, stage: BEFORE_ALL_STAGES } : step;
}

/**
 * Old Pods and a rollback need the old objects until the commit. Objects go earlier only where they
 * may keep the version from running. Jobs of a version that was given up must stop at once.
 */
function dueAt(object: PrunedObject, { live, removesBundle }: PlanInput): Milestone {
  const { name, ref, isAbandoned, isInTheWay, step } = object;
  if (isJob(ref) || isInTheWay || "releases" in step) return "started";
  if (removesBundle || !isDeletion(object)) return "applied";
  if (live.objects.get(name)?.mayBeInTheWay === true) return isAbandoned ? "started" : "applied";
  if (!isAbandoned) return "committed";
  return isUsedByPods(ref) ? "healthy" : "applied";
}

function pruneStep(name: string, row: InventoryRow, input: PlanInput): Step | WaitingObject {
  const { live, desired, backoff, now, allow, ownership, ownDeployment } = input;
  const ref = row.object;
  const wait = (reason: WaitingObject["reason"], message: string): WaitingObject => ({ reason, object: name, message });
  if (isAgentDeployment(ref) && ref.name === ownDeployment)
    return wait("handover", "stays until the new agent has taken over, because this agent runs in it");
  const unseen = unseenReason(live, ref);
  if (unseen !== undefined) return wait("watch", unseen);
  const observed = live.objects.get(name);
  const stage = PRUNE_STAGE - stageOf(ref);
  const isOwn = observed?.bundle === desired.bundle && (row.uid === null || observed.uid === row.uid);
  if (observed === undefined || !isOwn)
    return { do: "forget", stage, ref, gone: observed === undefined && row.uid !== null };
  const nextOwner = owningBundle(name, ownership);
  if (nextOwner !== null) return wait("handover", `stays for bundle ${nextOwner}, which takes it over`);
  const pending = isJob(ref) ? null : pendingBundle(ownership);
  if (pending !== null)
    return wait("handover", `stays until the next version of ${pending} is on disk, which may take it over`);
  if (observed.keep !== undefined) return wait("protected", `is kept: it has the annotation ${observed.keep}`);
  if (!mayDelete(ref, allow)) return wait("protected", "is kept: the bundle does not allow its deletion (prune.allow)");
  if (observed.deleting) return wait("deletion", deletionMessage(observed));
  const resident = objectToKeepIn(ref, input);
  if (resident !== null) return wait("protected", `is kept: it contains ${resident}`);
  const retry = backoff.get(name);
  if (retry !== undefined && retry.until > now) return wait("backoff", retry.message);
  const releases = releasedWorkload(observed.scaleTarget, input);
  return { do: "delete", stage, ref, uid: observed.uid, because: "pruned", ...(releases && { releases }) };
}

/** The workload of an autoscaler, where the version has it without any autoscaler. */
function releasedWorkload(target: ObjectRef | undefined, { desired }: PlanInput): ObjectRef | undefined {
  if (target === undefined) return undefined;
  const isTarget = (ref: ObjectRef | undefined) => ref !== undefined && identityOf(ref) === identityOf(target);
  if (desired.objects.some(({ object }) => isTarget(scaleTargetOf(object)))) return undefined;
  return desired.objects.find(({ ref }) => isTarget(ref))?.ref;
}

/** An object that must stay, and would be deleted with this namespace. */
function objectToKeepIn(namespace: ObjectRef, { live, desired }: PlanInput): string | null {
  if (groupKindOf(namespace) !== "Namespace") return null;
  const staying = [...live.objects.values()].filter(
    ({ keep, bundle }) => keep !== undefined || bundle !== desired.bundle,
  );
  const found = [...desired.objects, ...staying].find(({ ref }) => ref.namespace === namespace.name);
  return found === undefined ? null : formatRef(found.ref);
}

/**
 * Custom resources may have finalizers, so their controllers and definitions stay until they are
 * gone.
 */
function lastAllowedStage(objects: readonly PrunedObject[]): number {
  const remaining = objects.find(
    ({ ref, step }) =>
      isCustomResource(ref) && ("do" in step ? step.do === "delete" : ["deletion", "backoff"].includes(step.reason)),
  );
  return remaining === undefined ? Number.POSITIVE_INFINITY : PRUNE_STAGE - stageOf(remaining.ref);
}
