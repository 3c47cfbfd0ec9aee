/** Flux sometimes uninstalls a Helm release with its data in order to install it again. */
import { releaseOf } from "../../shared/kubernetes/helm-releases.ts";
import { formatRef, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import { mayDeleteClaimsOf } from "../../shared/render/data-protection.ts";
import { reinstallingChange } from "../../shared/render/flux-reinstalls.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";

/** `object` is new or has changed in this version, and `former` is what it was before. */
export function reinstallWarnings(
  former: KubeObject | undefined,
  object: KubeObject,
  { manifest }: BundleVersion,
): string[] {
  const ref = refOf(object);
  const change = former && reinstallingChange(former, object);
  if (!former || !change) return [];
  const data = mayDeleteClaimsOf(ref, manifest.prune.allow ?? [], releaseOf(former).namespace)
    ? "prune.allow permits that, so the data of the release is lost."
    : "A site refuses the version if it would lose a volume claim that prune.allow does not select.";
  return [
    `This version changes the ${change} of ${formatRef(ref)}, so Flux uninstalls the Helm release and installs a new one. ${data}`,
  ];
}
