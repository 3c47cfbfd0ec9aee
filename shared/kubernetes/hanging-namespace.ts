import { type KubeObject, objectAt, objectsAt } from "./kube-object.ts";

/** `NamespaceContentRemaining` is left out, because every deletion has it while its Pods stop. */
const HANGING = /^Namespace(?:Deletion\w+Failure|FinalizersRemaining)$/;

/** Quotes the conditions of a Namespace whose deletion hangs. Returns null for any other object. */
export function whyDeletionHangs(object: KubeObject): string | null {
  const causes = objectsAt(objectAt(object, "status"), "conditions").filter(
    ({ type, status }) => status === "True" && HANGING.test(String(type)),
  );
  return causes.length === 0 ? null : causes.map(({ message }) => String(message)).join("; ");
}
