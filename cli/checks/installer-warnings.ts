/** These warnings concern objects with which k3s or Flux installs or configures other software. */
import { asksService } from "../../shared/contract/documents/health-check.ts";
import { installsRelease, isSuspended, releaseOf, UNMANAGED } from "../../shared/kubernetes/helm-releases.ts";
import { keepMarkOf } from "../../shared/kubernetes/keep-marks.ts";
import {
  formatRef,
  groupKindOf,
  identityOf,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../../shared/kubernetes/kube-object.ts";
import { movesToOf } from "../../shared/kubernetes/moves-to.ts";
import { configReadsOf } from "../../shared/render/config-readers.ts";
import { mayDeleteClaimsOf } from "../../shared/render/data-protection.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import { reinstallWarnings } from "./reinstall-warnings.ts";
import { type Content, contentPairs } from "./site-content.ts";

export function installerWarnings(before: BundleVersion | null, after: BundleVersion): string[] {
  const warnings = new Set<string>();
  for (const [old, next] of contentPairs(before ?? after, after)) {
    for (const installer of removedInstallers(old, next)) warnings.add(removalWarning(installer, after));
    for (const [name, object] of next.objects) {
      const former = before === null ? undefined : old.objects.get(name);
      if (former !== undefined && old.textOf(former) === next.textOf(object)) continue;
      if (installsRelease(object) && isSuspended(object)) continue;
      if (!after.manifest.health.checks?.some(asksService) && hasUnseenEffect(object, next))
        warnings.add(
          `Sites cannot see the health of what ${name} installs or configures, so a wave can pass although that is broken. Add a check under health.checks in bundle.yaml.`,
        );
      for (const text of reinstallWarnings(former, object, after)) warnings.add(text);
    }
  }
  return [...warnings];
}

function removedInstallers(old: Content, next: Content): KubeObject[] {
  const installersOf = ({ objects }: Content): KubeObject[] => [...objects.values()].filter(installsRelease);
  const remaining = new Set(installersOf(next).map((object) => identityOf(refOf(object))));
  return installersOf(old).filter(
    (object) => !remaining.has(identityOf(refOf(object))) && (keepMarkOf(object) ?? movesToOf(object)) === undefined,
  );
}

function removalWarning(installer: KubeObject, { manifest }: BundleVersion): string {
  const ref = refOf(installer);
  const removal = `This version removes ${formatRef(ref)}.`;
  const setting = ref.kind === "HelmChart" ? `the annotation \`${UNMANAGED}: "true"\`` : "`spec.suspend: true`";
  const effect = isSuspended(installer)
    ? `At a late site where it lacks ${setting}, its deletion uninstalls the Helm release.`
    : "Its deletion uninstalls the Helm release, including the objects that a bundle has taken over.";
  const data = mayDeleteClaimsOf(ref, manifest.prune.allow ?? [], releaseOf(installer).namespace)
    ? "prune.allow permits that, so the data of the release is lost."
    : "Sites keep it while the release has a volume claim that prune.allow does not select.";
  const recipe = manifest.remove ? "" : ` To change to the rendered chart, keep it in the bundle with ${setting}.`;
  return `${removal} ${effect} ${data}${recipe}`;
}

/** Says for each kind whether an object with this spec is ready before its workloads are. */
const DOES_NOT_WAIT: Readonly<Record<string, (spec: JsonObject) => boolean>> = {
  "HelmChart.helm.cattle.io": () => true,
  "HelmChartConfig.helm.cattle.io": () => true,
  "HelmRelease.helm.toolkit.fluxcd.io": (spec) =>
    ["install", "upgrade"].some((step) => objectAt(spec, step)["disableWait"] === true),
  "Kustomization.kustomize.toolkit.fluxcd.io": (spec) =>
    spec["wait"] !== true && objectsAt(spec, "healthChecks").length === 0,
};

/** A ConfigMap in `kube-system` that the bundle does not read is for a part of the cluster. */
function hasUnseenEffect(object: KubeObject, { objects }: Content): boolean {
  const ref = refOf(object);
  if (groupKindOf(ref) !== "ConfigMap" || ref.namespace !== "kube-system")
    return DOES_NOT_WAIT[groupKindOf(ref)]?.(objectAt(object, "spec")) ?? false;
  return ![...objects.values()]
    .flatMap((object) => configReadsOf(object))
    .some((read) => formatRef(read.ref) === formatRef(ref));
}
