/**
 * This file writes the Pod that a workload's controller would create. Kyverno applies a rule for
 * Pods to the workload only if nothing in the policy selects labels, names or other kinds.
 */
import { parseJsonPointer } from "../../../shared/contract/documents/validate.ts";
import {
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../../../shared/kubernetes/kube-object.ts";
import { podTemplatesOf } from "../../../shared/render/pod-template.ts";
import { BUNDLE_LABEL } from "../../../shared/render/render.ts";

/** This text stands for the random part of a name. */
const RANDOM = "xxxxx";
/** These workloads own their Pods through an object of another kind. */
const OWNER_KINDS: Readonly<Record<string, string>> = { Deployment: "ReplicaSet", CronJob: "Job" };

export interface WorkloadPod {
  pod: KubeObject;
  /** Points to the Pod template in the workload. */
  pointer: string;
}

/** Returns null for other objects, and for custom kinds, whose Pods only their controller knows. */
export function podOf(workload: KubeObject): WorkloadPod | null {
  const [template] = podTemplatesOf(workload);
  if (template?.isComplete !== true || !template.path.startsWith("/spec/")) return null;
  const pointer = template.path.replace(/\/spec$/, "");
  const given = parseJsonPointer(`${pointer}/metadata`).reduce<JsonObject>((at, key) => objectAt(at, key), workload);
  const { apiVersion, kind, name: workloadName, namespace } = refOf(workload);
  const owner = {
    kind: OWNER_KINDS[kind] ?? kind,
    name: OWNER_KINDS[kind] ? `${workloadName}-${RANDOM}` : workloadName,
  };
  const name = `${owner.name}-${kind === "StatefulSet" ? 0 : RANDOM}`;
  const labels = {
    [BUNDLE_LABEL]: objectAt(workload.metadata, "labels")[BUNDLE_LABEL] ?? "",
    ...(kind === "Deployment" && { "pod-template-hash": RANDOM }),
    ...(kind === "StatefulSet" && { "statefulset.kubernetes.io/pod-name": name }),
    ...(owner.kind === "Job" && { "job-name": owner.name, "batch.kubernetes.io/job-name": owner.name }),
    ...objectAt(given, "labels"),
  };
  const claims = objectsAt(objectAt(workload, "spec"), "volumeClaimTemplates").map((claim) => {
    const volume = String(objectAt(claim, "metadata")["name"]);
    return { name: volume, persistentVolumeClaim: { claimName: `${volume}-${name}` } };
  });
  const volumes = [...claims, ...objectsAt(template.spec, "volumes")];
  const ownerReferences = [{ apiVersion, ...owner, uid: RANDOM, controller: true }];
  const metadata = { ...given, name, generateName: `${owner.name}-`, namespace, labels, ownerReferences };
  const spec = { ...template.spec, ...(claims.length > 0 && { volumes }) };
  return { pointer, pod: { apiVersion: "v1", kind: "Pod", metadata, spec } };
}
