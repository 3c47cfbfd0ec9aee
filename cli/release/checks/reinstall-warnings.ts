/** k3s and Flux sometimes uninstall a Helm release with its data in order to install it again. */
import { failurePolicyOf, releaseOf } from "../../../shared/kubernetes/helm-releases.ts";
import { formatRef, groupKindOf, type KubeObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { mayDeleteClaimsOf } from "../../../shared/render/data-protection.ts";
import { reinstallingChange } from "../../../shared/render/flux-reinstalls.ts";
import type { BundleVersion } from "../../inspect/diff-bundles.ts";
import type { Content } from "../site-content.ts";

const RETRY = "`retry`, which needs a k3s with helm-controller 0.17.6 or later";
const ABORT =
  "one failed upgrade blocks the rollback and every later version, until somebody runs `helm rollback` at the site";

/** `object` is new or has changed in this version, and `former` is what it was before. */
export function reinstallWarnings(
  former: KubeObject | undefined,
  object: KubeObject,
  content: Content,
  { manifest }: BundleVersion,
): string[] {
  const ref = refOf(object);
  if (groupKindOf(ref).endsWith(".helm.cattle.io"))
    return [...movedRelease(former, object), ...policyWarnings(object, content)];
  const change = former && reinstallingChange(former, object);
  if (!former || !change) return [];
  const data = mayDeleteClaimsOf(ref, manifest.prune.allow ?? [], releaseOf(former).namespace)
    ? "prune.allow permits that, so the data of the release is lost."
    : "A site refuses the version if it would lose a volume claim that prune.allow does not select.";
  return [
    `This version changes the ${change} of ${formatRef(ref)}, so Flux uninstalls the Helm release and installs a new one. ${data}`,
  ];
}

function movedRelease(former: KubeObject | undefined, chart: KubeObject): string[] {
  const [old, next] = [releaseOf(former ?? chart), releaseOf(chart)];
  if (chart.kind !== "HelmChart" || old.namespace === next.namespace) return [];
  return [
    `This version changes the targetNamespace of ${formatRef(refOf(chart))}, so k3s installs a second release without the data of the first. The release in ${old.namespace} keeps running.`,
  ];
}

function policyWarnings(object: KubeObject, { objects }: Content): string[] {
  const nameOf = (kind: string): string => formatRef({ ...refOf(object), kind });
  const [chartName, configName] = [nameOf("HelmChart"), nameOf("HelmChartConfig")];
  const [chart, config] = [objects.get(chartName), objects.get(configName)];
  const policy = (config && failurePolicyOf(config)) ?? (chart && failurePolicyOf(chart));
  if (policy !== "abort") return [];
  return [`${chartName} has the failure policy \`abort\`, so ${ABORT}. Prefer ${RETRY}.`];
}
