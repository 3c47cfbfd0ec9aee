import { groupKindOf, type KubeObject, objectAt, objectsAt, refOf } from "./kube-object.ts";

export interface HelmRelease {
  name: string;
  namespace: string;
}

/** Helm writes these annotations on each object that it installs. */
export const RELEASE_NAME = "meta.helm.sh/release-name";
export const RELEASE_NAMESPACE = "meta.helm.sh/release-namespace";
/** k3s neither installs nor uninstalls a HelmChart with this annotation, whatever its value is. */
export const UNMANAGED = "helmcharts.helm.cattle.io/unmanaged";

/** When an object of these kinds is deleted, its controller runs `helm uninstall`. */
export function installsRelease(object: { apiVersion: string; kind: string }): boolean {
  return ["HelmChart.helm.cattle.io", "HelmRelease.helm.toolkit.fluxcd.io"].includes(groupKindOf(object));
}

/** Returns true if the controller of this HelmChart or HelmRelease leaves its release alone. */
export function isSuspended(installer: KubeObject): boolean {
  return UNMANAGED in objectAt(installer.metadata, "annotations") || objectAt(installer, "spec")["suspend"] === true;
}

/** Names the release of a HelmChart or HelmRelease as its controller does. */
export function releaseOf(installer: KubeObject): HelmRelease {
  const { kind, name, namespace: own } = refOf(installer);
  const { targetNamespace, releaseName } = objectAt(installer, "spec");
  const namespace = String(targetNamespace || own);
  if (kind === "HelmChart") return { name, namespace };
  // Flux shortens a long name, and its status has the result.
  const installed = objectsAt(objectAt(installer, "status"), "history")[0]?.["name"];
  return { name: String(installed || releaseName || (targetNamespace ? `${namespace}-${name}` : name)), namespace };
}

/**
 * Without Helm's annotations, the usual labels of charts decide. The claims of a StatefulSet have
 * only those, and agents before 0.9.0 removed the annotations when they took a claim over.
 */
export function isOfRelease({ metadata }: KubeObject, { name, namespace }: HelmRelease): boolean {
  const [annotations, labels] = [objectAt(metadata, "annotations"), objectAt(metadata, "labels")];
  if (RELEASE_NAME in annotations)
    return annotations[RELEASE_NAME] === name && (annotations[RELEASE_NAMESPACE] ?? namespace) === namespace;
  return (
    metadata["namespace"] === namespace && [labels["app.kubernetes.io/instance"], labels["release"]].includes(name)
  );
}
