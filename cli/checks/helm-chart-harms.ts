/** Some changes of a HelmChart leave a site in a state from which no rollback brings it back. */
import { failurePolicyOf, isSuspended, releaseOf } from "../../shared/kubernetes/helm-releases.ts";
import { formatRef, groupKindOf, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import { type Harm, subjectOf } from "../build/harms.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import { type Content, contentPairs } from "./site-content.ts";

export function helmChartHarms(before: BundleVersion | null, after: BundleVersion): Harm[] {
  return contentPairs(before ?? after, after).flatMap(([old, next]) =>
    [...next.objects].flatMap(([name, object]) => {
      if (!groupKindOf(object).endsWith(".helm.cattle.io") || isSuspended(object)) return [];
      const former = before === null ? undefined : old.objects.get(name);
      if (former !== undefined && old.textOf(former) === next.textOf(object)) return [];
      return [...movedRelease(former, object), ...blockingPolicy(object, next)];
    }),
  );
}

function movedRelease(former: KubeObject | undefined, chart: KubeObject): Harm[] {
  const [old, next] = [releaseOf(former ?? chart), releaseOf(chart)];
  if (chart.kind !== "HelmChart" || old.namespace === next.namespace) return [];
  return [
    {
      kind: "loss",
      subject: subjectOf(chart),
      details: [old.namespace, next.namespace],
      message: `this version changes the targetNamespace of ${formatRef(refOf(chart))}, so k3s installs a second release without the data of the first. The release in ${old.namespace} keeps running`,
      fix: "keep the namespace",
    },
  ];
}

function blockingPolicy(object: KubeObject, { objects }: Content): Harm[] {
  const nameOf = (kind: string): string => formatRef({ ...refOf(object), kind });
  const [chart, config] = [objects.get(nameOf("HelmChart")), objects.get(nameOf("HelmChartConfig"))];
  const policy = (config && failurePolicyOf(config)) ?? (chart && failurePolicyOf(chart));
  if (policy !== "abort") return [];
  return [
    {
      kind: "blocked-helm-release",
      subject: refOf(object).name,
      message: `${nameOf("HelmChart")} has the failure policy \`abort\`, so one failed upgrade blocks the rollback and every later version, until somebody runs \`helm rollback\` at the site`,
      fix: "use `retry`, which needs a k3s with helm-controller 0.17.6 or later",
    },
  ];
}
