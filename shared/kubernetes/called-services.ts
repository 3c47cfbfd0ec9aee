import { groupKindOf, type JsonObject, type KubeObject, objectAt, objectsAt } from "./kube-object.ts";

/**
 * Returns the indexes of the Services that a webhook configuration or an APIService calls, and of
 * the workloads that their selectors match.
 */
export function serversOf(caller: KubeObject, objects: readonly { object: KubeObject }[]): number[] {
  const called = calledServices(caller);
  if (called.length === 0) return [];
  const services = objects.filter(
    ({ object }) =>
      groupKindOf(object) === "Service" &&
      called.some(({ namespace, name }) => namespace === object.metadata["namespace"] && name === object.metadata.name),
  );
  return objects.flatMap(({ object }, index) => {
    const labels = podLabelsOf(object);
    const isBehind = services.some(({ object: service }) => {
      const selector = Object.entries(objectAt(objectAt(service, "spec"), "selector"));
      const isChosen = selector.length > 0 && selector.every(([key, value]) => labels[key] === value);
      return service === object || (service.metadata["namespace"] === object.metadata["namespace"] && isChosen);
    });
    return isBehind ? [index] : [];
  });
}

export function podLabelsOf(workload: KubeObject): JsonObject {
  return objectAt(objectAt(objectAt(objectAt(workload, "spec"), "template"), "metadata"), "labels");
}

function calledServices(object: KubeObject): JsonObject[] {
  if (object.kind === "APIService") return [objectAt(objectAt(object, "spec"), "service")];
  if (!/^(?:Validating|Mutating)WebhookConfiguration$/.test(object.kind)) return [];
  return objectsAt(object, "webhooks").map((webhook) => objectAt(objectAt(webhook, "clientConfig"), "service"));
}
