/**
 * The kubelet restarts a container in place when its image changes, or when it is resized and its
 * `resizePolicy` asks for that. An event says so, but the kubelet drops events when a Pod has many.
 * The Pod itself shows that the spec has changed while the container ran.
 */

import { stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import { condition, isTrue } from "../../shared/health/conditions.ts";
import { type JsonObject, type KubeObject, objectAt, objectsAt } from "../../shared/kubernetes/kube-object.ts";

/** The parts of a container's spec that only a new container can have. */
export interface RestartingFields {
  image: string;
  resources: string;
}

/** `before` is the result for the Pod's last status, if there was one. */
export function restartingFields(pod: KubeObject, spec: JsonObject, before?: RestartingFields): RestartingFields {
  const image = String(spec["image"]);
  // The kubelet restarts nothing for a resize that it has not accepted.
  const isPending = isTrue(condition(objectAt(pod, "status"), "PodResizePending"));
  return { image, resources: isPending && before !== undefined ? before.resources : restartingResources(spec) };
}

function restartingResources(spec: JsonObject): string {
  const resources = objectAt(spec, "resources");
  const names = objectsAt(spec, "resizePolicy")
    .filter(({ restartPolicy }) => restartPolicy === "RestartContainer")
    .map(({ resourceName }) => String(resourceName));
  const amountsIn = (list: string) => names.map((name) => objectAt(resources, list)[name] ?? null);
  return stringifySorted([amountsIn("requests"), amountsIn("limits")]);
}
