import { serversOf } from "../../shared/kubernetes/called-services.ts";
import {
  formatRef,
  type KubeObject,
  type ObjectRef,
  type ObservedObject,
  objectAt,
} from "../../shared/kubernetes/kube-object.ts";
import { configReadsOf } from "../../shared/render/config-readers.ts";
import type { RenderedObject } from "../../shared/render/render.ts";
import type { AdmissionRefusal } from "../kube/admission-refusal.ts";
import type { PlanInput } from "./apply-plan.ts";
import { isCustomResource, isUsedByPods } from "./stages.ts";

/**
 * These functions decide what happens when a bundle's own admission webhook or policy, its guard,
 * refuses one of the bundle's objects. The agent exempts only what the guard's repair needs, so
 * that the repaired guard checks and mutates all other objects.
 */

/** The API server needs a moment to follow a changed guard, and a Service to reach a new Pod. */
export const SETTLE_MS = 5_000;
/** A controller's backoff can double this share, and the rest of the deadline is for the Pods. */
const LATE_SHARE = 1 / 3;

export type GuardInput = Pick<PlanInput, "desired" | "live" | "inventory">;

export interface OwnGuard {
  ref: ObjectRef;
  /**
   * The version's objects that decide what the guard answers: the guard, its binding and
   * parameters, and its server with the server's configuration and namespace. The list is empty if
   * the version removes the guard.
   */
  parts: readonly RenderedObject[];
}

/** The label alone does not prove that an object is the bundle's own, because a copy has it too. */
export function ownAdmissionObjects({ desired, live, inventory }: GuardInput): ObservedObject[] {
  const refs = [...inventory.map(({ object }) => object), ...desired.objects.map(({ ref }) => ref)];
  const names = refs.filter(({ apiVersion }) => apiVersion.startsWith("admissionregistration.k8s.io/")).map(formatRef);
  return [...new Set(names)]
    .flatMap((name) => live.objects.get(name) ?? [])
    .filter(({ bundle }) => bundle === desired.bundle);
}

/**
 * Returns no guard if another owner's guard has refused. There can be several, because the API
 * server names only the webhook, and two configurations may use the same name.
 */
export function guardsBehind(refusal: AdmissionRefusal, input: GuardInput): OwnGuard[] {
  const own = ownAdmissionObjects(input);
  return own.flatMap(({ ref, guard }): OwnGuard[] => {
    if (refusal.by === "webhook")
      return guard?.webhooks.includes(refusal.name) ? [{ ref, parts: partsOf([ref], input.desired.objects) }] : [];
    const binding = own.find((each) => each.ref.kind === `${ref.kind}Binding` && each.ref.name === refusal.binding);
    if (ref.name !== refusal.name || binding === undefined) return [];
    return [{ ref, parts: partsOf([ref, binding.ref], input.desired.objects) }];
  });
}

/** `refs` has the guard, and the binding if the guard is a policy. */
export function partsOf(refs: readonly ObjectRef[], objects: readonly RenderedObject[]): RenderedObject[] {
  const named = (wanted: readonly ObjectRef[]): RenderedObject[] =>
    objects.filter(({ ref }) => wanted.some((each) => formatRef(each) === formatRef(ref)));
  const [guard, binding] = refs.map((ref) => named([ref])[0]?.object);
  if (guard === undefined || (refs.length > 1 && binding === undefined)) return [];
  const servers = serversOf(guard, objects).flatMap((index) => objects[index] ?? []);
  const ofServers = servers.flatMap(({ ref, object }) => [
    ref,
    { apiVersion: "v1", kind: "Namespace", namespace: "", name: ref.namespace },
    ...configReadsOf(object).map((read) => read.ref),
  ]);
  const parameters = binding === undefined ? [] : objects.filter(({ ref }) => isParameter(ref, guard, binding));
  return [...named([...refs, ...ofServers]), ...parameters];
}

function isParameter({ kind, name }: ObjectRef, policy: KubeObject, binding: KubeObject): boolean {
  const wanted = objectAt(objectAt(binding, "spec"), "paramRef")["name"] ?? name;
  return kind === objectAt(objectAt(policy, "spec"), "paramKind")["kind"] && name === wanted;
}

export function isPartOf({ parts }: OwnGuard, ref: ObjectRef): boolean {
  return parts.some((part) => formatRef(part.ref) === formatRef(ref));
}

export interface Blockage {
  guard: OwnGuard;
  of: "object" | "pods";
  /** The refused object, or the workload whose Pods are refused. */
  ref: ObjectRef;
  answer: AdmissionRefusal["answer"];
  /**
   * `done` means that all parts of the guard are applied and healthy, and `later` that a part waits
   * for its phase.
   */
  repair: "done" | "under-way" | "later";
  isRollback: boolean;
  blockedForMs: number;
  deadlineMs: number;
}

/** `respect` means that the refusal counts as that of any other guard. */
export function remedyFor(blockage: Blockage): "exempt" | "wait" | "respect" {
  const { guard, of, ref, answer, repair, isRollback, blockedForMs, deadlineMs } = blockage;
  if (blockedForMs < SETTLE_MS) return "wait";
  if (guard.parts.length === 0 || isPartOf(guard, ref) || repair === "later") return "exempt";
  // A NetworkPolicy or a Role can be the reason why the server does not answer.
  if (answer === "none" && isUsedByPods(ref)) return "exempt";
  // An operator denies a change of its custom resource to protect data, as in a database downgrade.
  if (answer === "denied" && isCustomResource(ref)) return repair === "done" ? "respect" : "wait";
  if (repair === "done" && !isRollback) return "respect";
  if (repair === "done" && of === "object") return "exempt";
  // A server that does not recover may need the refused object, such as its database. Pods wait
  // even after the repair, because their controller may not have tried again yet.
  return blockedForMs >= deadlineMs * LATE_SHARE ? "exempt" : "wait";
}
