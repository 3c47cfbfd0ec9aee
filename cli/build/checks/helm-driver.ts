import { groupKindOf, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { locationIn, type ObjectFile } from "../content/manifests.ts";
import type { Harm } from "../harms.ts";

/**
 * The Job of a HelmChart completes although Helm has failed, so a site must see Helm's own record.
 */
export function helmDriverHarms(files: readonly ObjectFile[]): Harm[] {
  return files.flatMap((file): Harm[] => {
    const { object } = file;
    if (groupKindOf(object) !== "HelmChart.helm.cattle.io" || objectAt(object, "spec")["driver"] !== "configmap")
      return [];
    return [
      {
        kind: "unseen-helm-release",
        subject: object.metadata.name,
        details: [object.metadata.namespace ?? "", objectAt(object, "spec")["targetNamespace"] ?? ""],
        message: `Helm would record the release ${object.metadata.name} in ConfigMaps, which sites do not read, so a failed upgrade would count as healthy`,
        fix: "remove `driver`, unless the sites have installed the chart with it already",
        where: locationIn(file, "/spec/driver"),
      },
    ];
  });
}
