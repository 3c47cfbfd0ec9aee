import { sha256Hex } from "../crypto/sha256.ts";
import { isHelmRelease, isSuspended, releaseOf } from "../kubernetes/helm-releases.ts";
import { type KubeObject, objectAt, objectsAt, refOf } from "../kubernetes/kube-object.ts";

/**
 * Names the change for which Flux uninstalls a release before it installs the new one, or returns
 * null. The rule is that of `ReleaseTargetChanged` in Flux's helm-controller.
 */
export function reinstallingChange(before: KubeObject, after: KubeObject): string | null {
  if (!isHelmRelease(after) || isSuspended(after)) return null;
  const [old, next] = [releaseOf(before), releaseOf(after)];
  if (old.namespace !== next.namespace) return "targetNamespace";
  if (shortenedByFlux(old.name) !== shortenedByFlux(next.name)) return "release name";
  if (storageNamespaceOf(before) !== storageNamespaceOf(after)) return "storageNamespace";
  if (objectAt(objectAt(after, "spec"), "upgrade")["chartNameChangeStrategy"] === "InPlaceUpdate") return null;
  const [oldChart, nextChart] = [chartNameOf(before), chartNameOf(after)];
  // A chart that Flux could not download has replaced nothing, so its rollback is harmless.
  const installed = objectsAt(objectAt(before, "status"), "history")[0]?.["chartName"] ?? oldChart;
  return installed && nextChart && nextChart !== oldChart && nextChart !== installed ? "chart name" : null;
}

function storageNamespaceOf(release: KubeObject): string {
  const [installed, wanted] = ["status", "spec"].map((part) => objectAt(release, part)["storageNamespace"]);
  return String(installed || wanted || refOf(release).namespace);
}

/** A path in Git and a `chartRef` do not tell the name of their chart. */
function chartNameOf(release: KubeObject): string | undefined {
  const spec = objectAt(objectAt(objectAt(release, "spec"), "chart"), "spec");
  return objectAt(spec, "sourceRef")["kind"] === "HelmRepository" ? String(spec["chart"]).split("/").at(-1) : undefined;
}

function shortenedByFlux(name: string): string {
  return name.length <= 53 ? name : `${name.slice(0, 40)}-${sha256Hex(name).slice(0, 12)}`;
}
