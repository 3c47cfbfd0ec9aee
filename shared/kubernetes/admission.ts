import { apiGroupOf, type JsonObject, type KubeObject, objectAt, objectsAt } from "./kube-object.ts";

/**
 * A guard is an object that makes the API server check other objects: a configuration of admission
 * webhooks, or an admission policy.
 */
export function isGuard(kind: { apiVersion: string; kind: string }): boolean {
  return apiGroupOf(kind) === "admissionregistration.k8s.io" && !kind.kind.endsWith("Binding");
}

/** The name of the match condition with which the agent lets some requests pass a guard. */
export const EXEMPTION_CONDITION = "skerry.dev/exemption";

/** Returns the webhooks or the spec of a policy. Each of them can have `matchConditions`. */
export function checksOf(guard: KubeObject): JsonObject[] {
  return guard.kind.endsWith("Policy") ? [objectAt(guard, "spec")] : objectsAt(guard, "webhooks");
}

/** Returns true if a rule of the webhook covers an operation on a resource, such as `pods`. */
export function coversRequest(webhook: JsonObject, operation: string, group: string, resource: string): boolean {
  const has = (list: unknown, item: string): boolean =>
    Array.isArray(list) && [item, "*", "*/*"].some((each) => list.includes(each));
  return objectsAt(webhook, "rules").some(
    (rule) => has(rule["operations"], operation) && has(rule["apiGroups"], group) && has(rule["resources"], resource),
  );
}
