import { RELEASE_NAME, RELEASE_NAMESPACE } from "./helm-releases.ts";
import { isOfK3sChart } from "./keep-marks.ts";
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
import { siteKeyPaths } from "./site-keys.ts";

/**
 * These fields never count as manual edits. The server or a controller fills them in under any
 * manager, except for finalizers, which delay a deletion.
 */
export const NOT_MANUAL: readonly FieldPath[] = [
  ["f:status"],
  ["f:metadata", "f:finalizers"],
  ["f:metadata", "f:ownerReferences"],
  ["f:spec", "f:clusterIP"],
  ["f:spec", "f:clusterIPs"],
  ["f:spec", "f:volumeName"],
  ["f:spec", "f:nodeName"],
];

/**
 * The field managers of Flux, Argo CD and Rancher Fleet, each with the kinds for which it is the
 * controller. For all other kinds, they only apply manifests, as kubectl does. k3s also has a
 * `helm-controller`.
 */
const GITOPS_MANAGERS: ReadonlyMap<string, readonly string[]> = new Map([
  ["kustomize-controller", ["Kustomization"]],
  ["helm-controller", ["HelmRelease", "HelmChart"]],
  ["argocd-controller", ["Application"]],
  ["argocd-application-controller", ["Application"]],
  ["fleetagent", ["BundleDeployment"]],
]);

/**
 * An object that was taken over long ago may still have fields of these managers. Removing the
 * fields can restart Pods, so they stay until the object has to be applied anyway. On Windows,
 * kubectl has the second name in commands that name no manager, such as `rollout undo`.
 */
const TAKEN_AT_NEXT_APPLY: ReadonlySet<string> = new Set(["fleetagent", "kubectl.exe"]);

/** `kubectl rollout restart` writes here. With `rollout pause`, the same manager blocks updates. */
const POD_METADATA: FieldPath = ["f:spec", "f:template", "f:metadata"];

/**
 * A volume claim keeps these annotations, because they show whose uninstall would delete it. An
 * object of k3s keeps them, because they protect it from a prune.
 */
const RELEASE_MARKS: readonly ObjectPath[] = [
  ["metadata", "annotations", RELEASE_NAME],
  ["metadata", "annotations", RELEASE_NAMESPACE],
];

/** The manually owned fields in one entry of `managedFields`. */
export interface ManualFields {
  entry: ManagedFieldsEntry;
  paths: FieldPath[];
}

/**
 * Returns the fields that somebody owns through kubectl, Helm or a GitOps tool, or from before the
 * first server-side apply. It leaves out:
 * - `kubectl rollout restart` and subresources, which do not change the content of a manifest;
 * - the `ignored` fields, and the keys that the site had before the takeover;
 * - all fields except metadata in an entry for another API version, because they may have other
 *   names in this version.
 */
export function manuallyOwnedFields(object: KubeObject, ignored: readonly ObjectPath[]): ManualFields[] {
  const keepsMarks = object.kind === "PersistentVolumeClaim" || isOfK3sChart(object);
  const kept = [...ignored, ...(keepsMarks ? RELEASE_MARKS : []), ...siteKeyPaths(object)];
  return managedFieldsEntries(object)
    .filter((entry) => isManualManager(entry, object.kind))
    .map((entry) => {
      const isSameVersion = entry.raw["apiVersion"] === object.apiVersion;
      // Removing the ignored fields can make a list item look like a leaf. Such an item is left
      // out, because its path would include the ignored fields again.
      const paths = leafPaths(withoutPaths(entry.fields, kept)).filter(
        (path) => isManifestField(path, entry) && isLeaf(fieldsAt(entry.fields, path) ?? {}),
      );
      return { entry, paths: isSameVersion ? paths : paths.filter(([first]) => first === "f:metadata") };
    })
    .filter(({ paths }) => paths.length > 0);
}

/**
 * Returns the manually owned fields that count as drift. An object that was taken over long ago may
 * still have fields of Flux and Argo CD. Removing those fields can restart Pods, so they stay until
 * the object has to be applied anyway.
 */
export function manualEdits(object: KubeObject, ignored: readonly ObjectPath[]): ManualFields[] {
  const manual = manuallyOwnedFields(object, ignored);
  if (manual.length === 0) return manual;
  const appliedAt = managedFieldsEntries(object).find(isOurApply)?.time ?? "";
  return manual.filter(
    ({ entry: { manager, time } }) =>
      !TAKEN_AT_NEXT_APPLY.has(manager) && (!GITOPS_MANAGERS.has(manager) || time >= appliedAt),
  );
}

export function isGitOpsManager(manager: string): boolean {
  return GITOPS_MANAGERS.has(manager);
}

export function isManualManager({ manager, subresource }: ManagedFieldsEntry, kind: string): boolean {
  if (subresource !== "") return false;
  const controlledKinds = GITOPS_MANAGERS.get(manager);
  if (controlledKinds !== undefined) return !controlledKinds.includes(kind);
  return /^(kubectl(-.+|\.exe)?|helm|before-first-apply)$/.test(manager);
}

function isManifestField(path: FieldPath, { manager }: ManagedFieldsEntry): boolean {
  const isAt = (start: FieldPath): boolean => start.every((key, index) => path[index] === key);
  return !NOT_MANUAL.some(isAt) && !(manager === "kubectl-rollout" && isAt(POD_METADATA));
}
