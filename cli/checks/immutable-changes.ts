import {
  formatRef,
  groupKindOf,
  type Json,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../../shared/kubernetes/kube-object.ts";
import { mayRecreate } from "../../shared/render/recreate.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import { objectChanges } from "./site-content.ts";

const WITH_SELECTOR: ReadonlySet<string> = new Set([
  "Deployment.apps",
  "DaemonSet.apps",
  "ReplicaSet.apps",
  "StatefulSet.apps",
]);

interface ImmutableChange {
  field: string;
  workload: KubeObject;
  isRecreated: boolean;
}

/** Warns about changes of workloads that Kubernetes refuses, and says what works instead. */
export function immutableChanges(before: BundleVersion, after: BundleVersion): string[] {
  return [...new Set(findChanges(before, after).flatMap((change) => warningOf(change) ?? []))];
}

function findChanges(before: BundleVersion, after: BundleVersion): ImmutableChange[] {
  return objectChanges(before, after).flatMap(({ former, object: workload, old, next }) => {
    if (!WITH_SELECTOR.has(groupKindOf(workload))) return [];
    const [oldSpec, nextSpec] = [objectAt(former, "spec"), objectAt(workload, "spec")];
    const isRecreated = mayRecreate(after.manifest.recreate, refOf(workload));
    return Object.entries(IMMUTABLE_FIELDS)
      .filter(([, read]) => old.textOf(read(oldSpec)) !== next.textOf(read(nextSpec)))
      .map(([field]) => ({ field, workload, isRecreated }));
  });
}

/** Each function reads one field of a spec, with the default of the API server. */
const IMMUTABLE_FIELDS: Readonly<Record<string, (spec: JsonObject) => Json>> = {
  selector: (spec) => spec["selector"] ?? null,
  serviceName: (spec) => spec["serviceName"] ?? "",
  podManagementPolicy: (spec) => spec["podManagementPolicy"] ?? "OrderedReady",
  volumeClaimTemplates: (spec) =>
    objectsAt(spec, "volumeClaimTemplates").map((claim) => {
      const { name = "", labels = {}, annotations = {} } = objectAt(claim, "metadata");
      return [name, labels, annotations, { volumeMode: "Filesystem", ...objectAt(claim, "spec") }];
    }),
};

function warningOf({ field, workload, isRecreated }: ImmutableChange): string | null {
  const ref = refOf(workload);
  const change = `${formatRef(ref)} changes spec.${field}`;
  const refused = `${change}, which Kubernetes refuses, so the update will fail at the sites that have this object.`;
  const recreate = `\`recreate: [{ kind: ${ref.kind}, name: ${ref.name} }]\``;
  if (field !== "volumeClaimTemplates")
    return isRecreated
      ? null
      : `${refused} Keep the old value, or add ${recreate} to bundle.yaml, so that sites delete the object and create it again.`;
  const [template = {}] = objectsAt(objectAt(workload, "spec"), "volumeClaimTemplates");
  const claim = `${String(objectAt(template, "metadata")["name"] ?? "data")}-${ref.name}-0`;
  const grow = `To enlarge an existing claim such as ${claim}, add it to the bundle as a PersistentVolumeClaim with the new size.`;
  return isRecreated
    ? `${change}. Sites recreate the StatefulSet, but its existing claims keep their current size and storage class. ${grow}`
    : `${refused} Keep the old template, or add ${recreate} to bundle.yaml, which changes only future claims. ${grow}`;
}
