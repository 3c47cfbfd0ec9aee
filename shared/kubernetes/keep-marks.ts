import { RELEASE_NAME, RELEASE_NAMESPACE } from "./helm-releases.ts";
import { type KubeObject, objectAt } from "./kube-object.ts";

export const PRUNE_ANNOTATION = "skerry.dev/prune";

/** The annotations and labels with which Skerry, Helm, Flux and Argo CD prevent pruning. */
const KEEP_MARKS: readonly (readonly [place: "annotations" | "labels", name: string, value: string])[] = [
  ["annotations", PRUNE_ANNOTATION, "never"],
  ["annotations", "helm.sh/resource-policy", "keep"],
  ["annotations", "kustomize.toolkit.fluxcd.io/prune", "disabled"],
  ["labels", "kustomize.toolkit.fluxcd.io/prune", "disabled"],
  ["annotations", "argocd.argoproj.io/sync-options", "Prune=false"],
  ["annotations", "argocd.argoproj.io/sync-options", "Prune=confirm"],
  ["annotations", "argocd.argoproj.io/sync-options", "Delete=false"],
  ["annotations", "argocd.argoproj.io/sync-options", "Delete=confirm"],
];

/** Returns the mark that protects an object from pruning, as `name: value`. */
export function keepMarkOf({ metadata }: KubeObject): string | undefined {
  const found = KEEP_MARKS.find(([place, name, value]) => {
    const text = objectAt(metadata, place)[name];
    return typeof text === "string" && markValues(text).includes(value.toLowerCase());
  });
  return found?.slice(1).join(": ");
}

/**
 * Returns true for an object in `kube-system` that k3s applies from its manifests folder, for its
 * storage class, and for its Traefik. k3s would create a deleted object again only at its next
 * start, or at the next upgrade of the chart.
 */
export function isPartOfK3s(object: KubeObject): boolean {
  const { kind, metadata } = object;
  const owner = objectAt(metadata, "annotations")["objectset.rio.cattle.io/owner-gvk"];
  const isStorage = kind === "StorageClass" && metadata.name === "local-path";
  const isAddon = owner === "k3s.cattle.io/v1, Kind=Addon" && (metadata["namespace"] === "kube-system" || isStorage);
  return isAddon || isOfK3sChart(object);
}

/** k3s installs these releases with Helm, so their objects have only Helm's annotations. */
export function isOfK3sChart({ metadata }: KubeObject): boolean {
  const { [RELEASE_NAME]: name, [RELEASE_NAMESPACE]: namespace } = objectAt(metadata, "annotations");
  return namespace === "kube-system" && (name === "traefik" || name === "traefik-crd");
}

/** Splits a comma-separated list into trimmed, lower-case values. */
export function markValues(text: string): string[] {
  return text.split(",").map((value) => value.trim().toLowerCase());
}
