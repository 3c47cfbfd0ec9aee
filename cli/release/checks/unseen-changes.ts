import { formatRef, type KubeObject, objectAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import {
  ALL_KEYS,
  type ConfigRead,
  configReadsOf,
  isRestartable,
  restartAnnotationOf,
} from "../../../shared/render/config-readers.ts";
import type { BundleVersion } from "../../inspect/diff-bundles.ts";
import { type Content, contentPairs } from "../site-content.ts";

/** These kinds create new Pods at each run, and so see new configuration. */
const RUN_AGAIN: ReadonlySet<string> = new Set(["Job", "CronJob"]);

/** Warns about Pods that no site can restart, and whose configuration `after` has changed. */
export function unseenChanges(before: BundleVersion, after: BundleVersion): string[] {
  const warnings = contentPairs(before, after).flatMap(([old, next]) =>
    [...next.objects.values()].flatMap((workload) => warningsOf(workload, old, next)),
  );
  return [...new Set(warnings)];
}

function warningsOf(workload: KubeObject, old: Content, next: Content): string[] {
  const name = formatRef(refOf(workload));
  const former = old.objects.get(name);
  const annotation = restartAnnotationOf(workload);
  if (former === undefined || annotation === "false" || RUN_AGAIN.has(workload.kind)) return [];
  const strategy = objectAt(objectAt(workload, "spec"), "updateStrategy");
  if (isRestartable(refOf(workload)) && strategy["type"] !== "OnDelete") return [];
  return configReadsOf(workload).flatMap((read) => {
    const config = `${read.ref.kind} ${read.ref.name}`;
    if (!next.objects.has(formatRef(read.ref)) || dataOf(read, old) === dataOf(read, next)) return [];
    const fix = "a site cannot restart its Pods, so give the new content a new name";
    return [`${name} will not see the change of ${config}, and no wave tests it: ${fix}`];
  });
}

export function dataOf({ ref, key }: ConfigRead, { objects, textOf }: Content): string {
  const config = objects.get(formatRef(ref));
  if (config === undefined) return "";
  const data = { ...objectAt(config, "data"), ...objectAt(config, "binaryData"), ...objectAt(config, "stringData") };
  return textOf(key === ALL_KEYS ? data : (data[key] ?? null));
}
