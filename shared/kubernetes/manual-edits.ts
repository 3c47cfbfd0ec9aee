import type { KubeObject } from "./kube-object.ts";
import {
  type FieldPath,
  fieldsAt,
  isLeaf,
  isOurApply,
  leafPaths,
  type ManagedFieldsEntry,
  managedFieldsEntries,
  type ObjectPath,
  withoutPaths,
} from "./managed-fields.ts";

/**
 * Fields that the server or a controller fills in, under any manager, and finalizers, which delay a
 * deletion.
 */
const NOT_MANUAL: readonly FieldPath[] = [
  ["f:status"],
  ["f:metadata", "f:finalizers"],
  ["f:metadata", "f:ownerReferences"],
  ["f:spec", "f:clusterIP"],
  ["f:spec", "f:clusterIPs"],
  ["f:spec", "f:volumeName"],
  ["f:spec", "f:nodeName"],
];

/**
 * The field managers of Flux and Argo CD, each with the kinds that it controls. To all other kinds
 * they apply manifests, as kubectl does. k3s has a `helm-controller`, too.
 */
const GITOPS_MANAGERS: ReadonlyMap<string, readonly string[]> = new Map([
  ["kustomize-controller", ["Kustomization"]],
  ["helm-controller", ["HelmRelease", "HelmChart"]],
  ["argocd-controller", ["Application"]],
  ["argocd-application-controller", ["Application"]],
]);

/** The manually owned fields of one entry. */
export interface ManualFields {
  entry: ManagedFieldsEntry;
  paths: FieldPath[];
}

/**
 * Fields that somebody owns through kubectl, Helm, Flux or Argo CD, or since before server-side
 * apply. Does not count:
 * - `kubectl rollout restart` and subresources, which do not change the content of a manifest;
 * - `ignored` fields;
 * - fields other than metadata in an entry for another API version, since they may have other names
 *   in ours.
 */
export function manuallyOwnedFields(object: KubeObject, ignored: readonly ObjectPath[]): ManualFields[] {
  return managedFieldsEntries(object)
    .filter((entry) => isManualManager(entry, object.kind))
    .map((entry) => {
      const isSameVersion = entry.raw["apiVersion"] === object.apiVersion;
      // A list item that is left with ignored fields only is no leaf: it would bring them along.
      const paths = leafPaths(withoutPaths(entry.fields, ignored)).filter(
        (path) => isManifestField(path) && isLeaf(fieldsAt(entry.fields, path) ?? {}),
      );
      return { entry, paths: isSameVersion ? paths : paths.filter(([first]) => first === "f:metadata") };
    })
    .filter(({ paths }) => paths.length > 0);
}

/**
 * The manually owned fields that are drift. Agents before 0.3.0 left the fields of Flux and Argo CD
 * at a takeover. To remove them can restart Pods, so they stay until the object is applied anyway.
 */
export function manualEdits(object: KubeObject, ignored: readonly ObjectPath[]): ManualFields[] {
  const manual = manuallyOwnedFields(object, ignored);
  if (manual.length === 0) return manual;
  const appliedAt = managedFieldsEntries(object).find(isOurApply)?.time ?? "";
  return manual.filter(({ entry }) => !GITOPS_MANAGERS.has(entry.manager) || entry.time >= appliedAt);
}

export function isGitOpsManager(manager: string): boolean {
  return GITOPS_MANAGERS.has(manager);
}

function isManualManager({ manager, subresource }: ManagedFieldsEntry, kind: string): boolean {
  if (subresource !== "" || manager === "kubectl-rollout") return false;
  const controlledKinds = GITOPS_MANAGERS.get(manager);
  if (controlledKinds !== undefined) return !controlledKinds.includes(kind);
  return /^(kubectl(-.+)?|helm|before-first-apply)$/.test(manager);
}

function isManifestField(path: FieldPath): boolean {
  return !NOT_MANUAL.some((excluded) => excluded.every((key, index) => path[index] === key));
}
