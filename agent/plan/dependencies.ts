import {
  groupKindOf,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
} from "../../shared/kubernetes/kube-object.ts";
import type { RenderedBundle } from "../../shared/render/render.ts";
import { isNamespaceOrDefinition } from "./stages.ts";

type Wanted = RenderedBundle["objects"][number];

/**
 * Returns the indexes of the objects that must be healthy before an object is applied. These are
 * its namespace, the CRD of its kind, and the workloads behind the Services that it calls. A
 * webhook without a running backend would refuse the very workloads that it waits for.
 */
export function dependenciesOf(desired: Pick<RenderedBundle, "objects">): (wanted: Wanted) => readonly number[] {
  const namespaces = new Map<string, number>();
  const definitions = new Map<string, number[]>();
  desired.objects.forEach(({ ref }, index) => {
    if (!isNamespaceOrDefinition(ref)) return;
    if (ref.kind === "Namespace") {
      namespaces.set(ref.name, index);
      return;
    }
    // The name of a CRD is always `<plural>.<group>`.
    const group = ref.name.slice(ref.name.indexOf(".") + 1);
    definitions.set(group, [...(definitions.get(group) ?? []), index]);
  });
  return ({ ref, object }) => {
    const namespace = namespaces.get(ref.namespace);
    const [group = ""] = ref.apiVersion.split("/");
    const called = calledServices(object);
    return [
      ...(namespace === undefined ? [] : [namespace]),
      ...(definitions.get(group) ?? []),
      ...(called.length === 0 ? [] : workloadsBehind(called, desired.objects)),
    ];
  };
}

interface CalledService {
  namespace: unknown;
  name: unknown;
}

function calledServices(object: KubeObject): CalledService[] {
  const services: JsonObject[] = [];
  if (/^(?:Validating|Mutating)WebhookConfiguration$/.test(object.kind)) {
    for (const webhook of objectsAt(object, "webhooks"))
      services.push(objectAt(objectAt(webhook, "clientConfig"), "service"));
  }
  if (object.kind === "APIService") services.push(objectAt(objectAt(object, "spec"), "service"));
  return services.flatMap(({ namespace, name }) => (name === undefined ? [] : [{ namespace, name }]));
}

/** Returns the indexes of the called Services, and of the workloads that their selectors match. */
function workloadsBehind(called: readonly CalledService[], objects: readonly Wanted[]): number[] {
  const services = objects.filter(
    ({ ref }) =>
      groupKindOf(ref) === "Service" &&
      called.some(({ namespace, name }) => namespace === ref.namespace && name === ref.name),
  );
  return objects.flatMap((wanted, index) => {
    const labels = objectAt(objectAt(objectAt(objectAt(wanted.object, "spec"), "template"), "metadata"), "labels");
    const isBehind = services.some((service) => {
      const selector = Object.entries(objectAt(objectAt(service.object, "spec"), "selector"));
      const isChosen = selector.length > 0 && selector.every(([key, value]) => labels[key] === value);
      return service === wanted || (service.ref.namespace === wanted.ref.namespace && isChosen);
    });
    return isBehind ? [index] : [];
  });
}
