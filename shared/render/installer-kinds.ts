import type { Delegation } from "../contract/documents/root.ts";
import { AppError } from "../errors.ts";
import { formatRef, groupKindOf, type KubeObject, refOf } from "../kubernetes/kube-object.ts";

/** Kinds whose controllers install other objects, in any namespace and with their own rights. */
export const INSTALLER_KINDS: ReadonlySet<string> = new Set([
  // k3s and RKE2
  "HelmChart.helm.cattle.io",
  "HelmChartConfig.helm.cattle.io",
  "Addon.k3s.cattle.io",
  // The system-upgrade-controller runs the image of a Plan as root on each node.
  "Plan.upgrade.cattle.io",
  // Fleet
  "Bundle.fleet.cattle.io",
  "GitRepo.fleet.cattle.io",
  "HelmOp.fleet.cattle.io",
  // Flux
  "HelmRelease.helm.toolkit.fluxcd.io",
  "Kustomization.kustomize.toolkit.fluxcd.io",
  "FluxInstance.fluxcd.controlplane.io",
  "ResourceSet.fluxcd.controlplane.io",
  // Argo CD
  "AppProject.argoproj.io",
  "Application.argoproj.io",
  "ApplicationSet.argoproj.io",
  // Carvel, OLM, Crossplane
  "App.kappctrl.k14s.io",
  "PackageInstall.packaging.carvel.dev",
  "ClusterServiceVersion.operators.coreos.com",
  "Subscription.operators.coreos.com",
  "Object.kubernetes.crossplane.io",
  "Release.helm.crossplane.io",
]);

/**
 * These kinds need a delegation that names them without a wildcard and has a threshold of 2. Only
 * the build checks this, so that sites keep running bundles that were published before this rule.
 */
export function* installerRefusals(object: KubeObject, delegation: Delegation, path: string): Generator<AppError> {
  const { pattern, kinds, threshold } = delegation;
  const kind = groupKindOf(object);
  if (!INSTALLER_KINDS.has(kind) || (kinds.includes(kind) && threshold >= 2)) return;
  yield new AppError(
    "privilege",
    `a ${kind} can install anything in the cluster: delegation ${pattern} must name this kind and have a threshold of 2`,
    {
      where: `files/${path} ${formatRef(refOf(object))}`,
      fix: "change the root's delegation, or put the objects that it would install into the bundle",
    },
  );
}
