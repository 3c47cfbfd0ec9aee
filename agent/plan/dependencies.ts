import { serversOf } from "../../shared/kubernetes/called-services.ts";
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
    return [
      ...(namespace === undefined ? [] : [namespace]),
      ...(definitions.get(group) ?? []),
      ...serversOf(object, desired.objects),
    ];
  };
}
