import { isSecret, type KubeObject, objectAt } from "./kube-object.ts";
import { fieldsAt, isOurApply, managedFieldsEntries } from "./managed-fields.ts";

/**
 * Returns true if another client has written data into this live Secret, such as a generated key.
 * The token of a service account does not count, because Kubernetes issues a new one.
 */
export function hasForeignData(live: KubeObject): boolean {
  if (!isSecret(live) || live["type"] === "kubernetes.io/service-account-token") return false;
  const ours = managedFieldsEntries(live).find(isOurApply)?.fields ?? {};
  return Object.keys(objectAt(live, "data")).some((key) => fieldsAt(ours, ["f:data", `f:${key}`]) === undefined);
}
