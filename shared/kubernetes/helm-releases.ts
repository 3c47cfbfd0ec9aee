import { formatRef, groupKindOf, type KubeObject, type ObjectRef, objectAt, objectsAt, refOf } from "./kube-object.ts";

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
  return groupKindOf(object) === "HelmChart.helm.cattle.io" || isHelmRelease(object);
}

export function isHelmChart({ apiVersion, kind }: { apiVersion: string; kind: string }): boolean {
  return apiVersion.startsWith("helm.cattle.io/") && (kind === "HelmChart" || kind === "HelmChartConfig");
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
  const wanted = releaseName || (targetNamespace ? `${namespace}-${name}` : name);
  // Flux shortens a long name, and ignores a suspended spec, so its status says what is installed.
  const [installed = {}] = objectsAt(objectAt(installer, "status"), "history");
  return { name: String(installed["name"] || wanted), namespace: String(installed["namespace"] || namespace) };
}

export function isHelmRelease(object: { apiVersion: string; kind: string }): boolean {
  return groupKindOf(object) === "HelmRelease.helm.toolkit.fluxcd.io";
}

export function failurePolicyOf(object: KubeObject): string | undefined {
  const { failurePolicy } = objectAt(object, "spec");
  return typeof failurePolicy === "string" ? failurePolicy : undefined;
}

/**
 * A HelmChartConfig without a `failurePolicy` gets `reinstall` from its CRD, and so overrides the
 * policy of its HelmChart. Returns that HelmChart for such an object, and otherwise null.
 */
export function overriddenChart(config: KubeObject): ObjectRef | null {
  const overrides = groupKindOf(config) === "HelmChartConfig.helm.cattle.io" && failurePolicyOf(config) === undefined;
  return overrides ? { ...refOf(config), kind: "HelmChart" } : null;
}

/**
 * Without Helm's annotations, the usual labels of charts decide. The claims of a StatefulSet have
 * only those, and a claim that was taken over long ago may have lost its annotations.
 */
export function isOfRelease({ metadata }: KubeObject, { name, namespace }: HelmRelease): boolean {
  const [annotations, labels] = [objectAt(metadata, "annotations"), objectAt(metadata, "labels")];
  if (RELEASE_NAME in annotations)
    return annotations[RELEASE_NAME] === name && (annotations[RELEASE_NAMESPACE] ?? namespace) === namespace;
  return (
    metadata["namespace"] === namespace && [labels["app.kubernetes.io/instance"], labels["release"]].includes(name)
  );
}

/** Finds the HelmChart among `objects` whose `failurePolicy` this object overrides. */
export function overriddenChartIn(
  objects: readonly { object: KubeObject }[],
  config: KubeObject,
): KubeObject | undefined {
  const chart = overriddenChart(config);
  return chart === null
    ? undefined
    : objects.find(({ object }) => formatRef(refOf(object)) === formatRef(chart))?.object;
}

/** Returns true if this object installs or configures a Helm release. */
export function shapesRelease(object: { apiVersion: string; kind: string }): boolean {
  return isHelmChart(object) || isHelmRelease(object);
}
