/** This file finds the changes that Kubernetes refuses, and says what works instead. */

import { stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import { valueAt } from "../../shared/kubernetes/json-differences.ts";
import {
  formatRef,
  groupKindOf,
  type Json,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../../shared/kubernetes/kube-object.ts";
import { matchesObject } from "../../shared/kubernetes/object-selector.ts";
import { parseQuantity } from "../../shared/kubernetes/quantity.ts";
import { ownValue } from "../../shared/own-value.ts";
import { mayRecreate } from "../../shared/render/recreate.ts";
import { subjectOf } from "../build/harms.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import { type Findings, mergeFindings } from "./findings.ts";
import { objectChanges } from "./site-content.ts";

/** Maps the path of each field to the value that the API server gives it by default. */
type Fields = Readonly<Record<string, Json>>;

const CLAIM_TEMPLATES = "spec.volumeClaimTemplates";
const OF_WORKLOAD: Fields = { "spec.selector": null };
const OF_BINDING: Fields = { "roleRef.kind": null, "roleRef.name": null };

/** A site creates a changed Job again, and keeps the fixed fields of a claim as they are. */
const IMMUTABLE_FIELDS: Readonly<Record<string, Fields>> = {
  "Deployment.apps": OF_WORKLOAD,
  "DaemonSet.apps": OF_WORKLOAD,
  "ReplicaSet.apps": OF_WORKLOAD,
  "StatefulSet.apps": {
    ...OF_WORKLOAD,
    "spec.serviceName": "",
    "spec.podManagementPolicy": "OrderedReady",
    [CLAIM_TEMPLATES]: [],
  },
  Secret: { type: "Opaque" },
  "RoleBinding.rbac.authorization.k8s.io": OF_BINDING,
  "ClusterRoleBinding.rbac.authorization.k8s.io": OF_BINDING,
  "StorageClass.storage.k8s.io": {
    provisioner: null,
    parameters: {},
    reclaimPolicy: "Delete",
    volumeBindingMode: "Immediate",
  },
  "PriorityClass.scheduling.k8s.io": { value: 0, preemptionPolicy: "PreemptLowerPriority" },
  "IngressClass.networking.k8s.io": { "spec.controller": null },
};

export function immutableChanges(before: BundleVersion, after: BundleVersion): Findings {
  const found = objectChanges(before, after).flatMap(({ former, object }) =>
    Object.entries(immutableFieldsOf(former, object))
      .filter(([field, usual]) => {
        const old = valueOf(withDefaults(former, before), field, usual);
        const next = valueOf(withDefaults(object, after), field, usual);
        return certainlyDiffer(stringifySorted(old), stringifySorted(next));
      })
      .filter(([field]) => !isIgnored(object, field, after))
      .map(([field, usual]) => findingOf(object, field, valueOf(object, field, usual), after)),
  );
  return mergeFindings(found);
}

function immutableFieldsOf(former: KubeObject, object: KubeObject): Fields {
  const kind = groupKindOf(object);
  if (kind === "Service") return keepsAddress(former, object) ? {} : { "spec.clusterIP": "" };
  const isFrozen = (kind === "ConfigMap" || kind === "Secret") && former["immutable"] === true;
  return {
    ...IMMUTABLE_FIELDS[kind],
    ...(isFrozen ? { immutable: false, data: {}, binaryData: {}, stringData: {} } : {}),
  };
}

/** A Service without `clusterIP` keeps the address that it has, but cannot become headless. */
function keepsAddress(...services: [KubeObject, KubeObject]): boolean {
  const specs = services.map((service) => objectAt(service, "spec"));
  if (specs.some(({ type }) => type === "ExternalName")) return true;
  return specs.some(({ clusterIP }) => !clusterIP) && specs.every(({ clusterIP }) => clusterIP !== "None");
}

function valueOf(object: KubeObject, field: string, usual: Json): Json {
  if (field !== CLAIM_TEMPLATES) return valueAt(object, field.split(".")) ?? usual;
  return objectsAt(objectAt(object, "spec"), "volumeClaimTemplates").map((claim) => {
    const { name = "", labels, annotations } = objectAt(claim, "metadata");
    const { resources: _, ...spec } = objectAt(claim, "spec");
    const size = valueAt(claim, ["spec", "resources", "requests", "storage"]) ?? null;
    return [name, labels ?? {}, annotations ?? {}, { volumeMode: "Filesystem", ...spec }, parseQuantity(size) || size];
  });
}

function withDefaults(object: KubeObject, { manifest: { variables } }: BundleVersion): KubeObject {
  if (variables === undefined) return object;
  const fill = (whole: string, name: string): string => String(ownValue(variables, name)?.default ?? whole);
  return JSON.parse(JSON.stringify(object), (_key, value: unknown) =>
    typeof value === "string" ? value.replaceAll(/\$\{(\w+)\}/g, fill) : value,
  ) as KubeObject;
}

/** A variable without a default may have the value that was written out before. */
function certainlyDiffer(old: string, next: string): boolean {
  const variablesIn = (text: string): string => text.match(/\$\{[^}]*\}/g)?.join() ?? "";
  // A variable turns a number into a text, so the quotes do not count.
  return old.replaceAll('"', "") !== next.replaceAll('"', "") && variablesIn(old) === variablesIn(next);
}

/** If the API server refuses the value of an ignored field, a site keeps the old one. */
function isIgnored(object: KubeObject, field: string, { manifest }: BundleVersion): boolean {
  const pointer = `/${field.replaceAll(".", "/")}/`;
  return (manifest.drift.ignore ?? [])
    .filter((rule) => rule.only === undefined && matchesObject(rule, refOf(object)))
    .some(({ paths }) => paths.some((path) => pointer.startsWith(`${path}/`) || path.startsWith(pointer)));
}

function findingOf(object: KubeObject, field: string, value: Json, { manifest }: BundleVersion): Findings {
  const ref = refOf(object);
  const change = `${formatRef(ref)} changes ${field}`;
  const [template = {}] = objectsAt(objectAt(object, "spec"), "volumeClaimTemplates");
  const claim = `${String(objectAt(template, "metadata")["name"] ?? "data")}-${ref.name}-0`;
  const grow = `To enlarge an existing claim such as ${claim}, add it to the bundle as a PersistentVolumeClaim with the new size`;
  if (mayRecreate(manifest.recreate, ref)) {
    const kept = `${change}. Sites recreate the StatefulSet, but its existing claims keep their current size and storage class. ${grow}.`;
    return field === CLAIM_TEMPLATES ? { warnings: [kept] } : {};
  }
  const recreate = `add \`recreate: [{ kind: ${ref.kind}, name: ${ref.name} }]\` to bundle.yaml`;
  const message = `${change}, which Kubernetes refuses, so the update would fail at the sites that have this object`;
  const fix =
    field === CLAIM_TEMPLATES
      ? `keep the old template, or ${recreate}, which changes only future claims. ${grow}`
      : `keep the old value, or ${recreate}, so that sites delete the object and create it again`;
  const parts = [stringifySorted(value)];
  return { harms: [{ kind: "immutable-field", subject: subjectOf(object), details: field, parts, message, fix }] };
}
