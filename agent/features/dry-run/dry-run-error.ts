import type { ObjectRef } from "../../../shared/kubernetes/kube-object.ts";
import { KubeError, type KubeErrorClass } from "../../kube/kube.ts";
import type { BundleProvides } from "./bundle-provides.ts";

export interface DryRunError {
  /**
   * `not-checked` means that a dry run cannot check the object. `immutable` means that a field of
   * the existing object cannot change. `refused` means that the cluster rejects the object. `again`
   * means that a later dry run may succeed.
   */
  is: "not-checked" | "immutable" | "refused" | "again";
  message: string;
}

const BY_CLASS: Readonly<Record<KubeErrorClass, DryRunError["is"]>> = {
  manifest: "refused",
  immutable: "immutable",
  policy: "refused",
  forbidden: "refused",
  quota: "refused",
  // Dry runs are forced, so field owners cannot conflict. Another client wrote at the same moment.
  conflict: "again",
  "missing-namespace": "refused",
  "missing-kind": "refused",
  terminating: "again",
  wait: "again",
  throttled: "again",
  expired: "again",
  "no-dry-run": "not-checked",
  unreachable: "again",
  server: "again",
};

export function classifyDryRunError(error: unknown, ref: ObjectRef, provided: BundleProvides): DryRunError {
  if (!(error instanceof KubeError)) throw error;
  const { errorClass, status, message } = error;
  if (errorClass === "missing-namespace" && provided.namespaces.has(ref.namespace)) {
    return { is: "not-checked", message: `its namespace ${ref.namespace} comes with this bundle` };
  }
  // The server may still have the old schema, or answer 404 for a new API group.
  const hasOwnDefinition = provided.crdSchemas.has(`${ref.apiVersion} ${ref.kind}`);
  if (hasOwnDefinition && (errorClass === "missing-kind" || errorClass === "manifest" || status === 404)) {
    return { is: "not-checked", message: "its CustomResourceDefinition comes with this bundle" };
  }
  if (errorClass === "wait" && status === 500 && provided.webhooks.length > 0) {
    return { is: "not-checked", message: "an admission webhook does not answer, and this bundle installs one" };
  }
  return { is: BY_CLASS[errorClass], message };
}
