import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { type KubeObject, objectAt } from "../../shared/kubernetes/kube-object.ts";
import { fieldsAt, isOurApply, managedFieldsEntries } from "../../shared/kubernetes/managed-fields.ts";
import { KubeError } from "../kube/kube.ts";

const CHANGEABLE: ReadonlySet<string> = new Set(["resources", "volumeAttributesClassName"]);

/** Returns true if the API server refuses a change only because the volume claim exists already. */
export function refusesClaimChange(error: unknown): error is KubeError {
  if (!(error instanceof KubeError) || error.refusal !== undefined) return false;
  return error.errorClass === "immutable" || (error.status === 403 && error.message.includes("can be resized"));
}

/**
 * Returns the claim with the live values of the fields that `refusal` is about. Returns null if
 * that changes nothing, or if the claim has no volume: with its old values it may never get one.
 */
export function withFixedFields(
  desired: KubeObject,
  live: KubeObject,
  refusal: KubeError,
): { object: KubeObject; message: string } | null {
  if (objectAt(live, "status")["phase"] !== "Bound") return null;
  const [wanted, present] = [objectAt(desired, "spec"), objectAt(live, "spec")];
  const ours = managedFieldsEntries(live).find(isOurApply)?.fields ?? {};
  const owned = Object.keys(present).filter((key) => fieldsAt(ours, ["f:spec", `f:${key}`]) !== undefined);
  const kept = [...new Set([...Object.keys(wanted), ...owned])]
    .filter((key) => (refusal.errorClass === "immutable" ? !CHANGEABLE.has(key) : key === "resources"))
    .filter((key) => !equalJson(wanted[key], present[key]));
  if (kept.length === 0) return null;
  const members = Object.entries({ ...wanted, ...present }).filter(([key]) => kept.includes(key) && key in present);
  const others = Object.entries(wanted).filter(([key]) => !kept.includes(key));
  return {
    object: { ...desired, spec: Object.fromEntries([...others, ...members]) },
    message: `keeps its data and its ${kept.join(", ")}, which Kubernetes cannot change for this claim`,
  };
}
