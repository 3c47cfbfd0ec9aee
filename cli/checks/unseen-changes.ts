import { formatRef, type KubeObject, objectAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import {
  ALL_KEYS,
  type ConfigRead,
  configReadsOf,
  isRestartable,
  RESTART_ANNOTATION,
  restartAnnotationOf,
} from "../../shared/render/config-readers.ts";
import { type Harm, subjectOf } from "../build/harms.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import { type Content, contentPairs } from "./site-content.ts";

/** These kinds create new Pods at each run, and so see new configuration. */
const RUN_AGAIN: ReadonlySet<string> = new Set(["Job", "CronJob"]);

/** Finds the Pods that no site can restart, and whose configuration `after` has changed. */
export function unseenChanges(before: BundleVersion, after: BundleVersion): Harm[] {
  return contentPairs(before, after).flatMap(([old, next]) =>
    [...next.objects].flatMap(([name, workload]) => harmsOf(name, workload, old, next)),
  );
}

function harmsOf(name: string, workload: KubeObject, old: Content, next: Content): Harm[] {
  const former = old.objects.get(name);
  const annotation = restartAnnotationOf(workload);
  if (former === undefined || annotation === "false" || RUN_AGAIN.has(workload.kind)) return [];
  const strategy = objectAt(objectAt(workload, "spec"), "updateStrategy");
  if (isRestartable(refOf(workload)) && strategy["type"] !== "OnDelete") return [];
  return configReadsOf(workload).flatMap((read): Harm[] => {
    const config = `${read.ref.kind} ${read.ref.name}`;
    if (!next.objects.has(formatRef(read.ref)) || dataOf(read, old) === dataOf(read, next)) return [];
    const message = `${name} will not see the change of ${config}, and no wave tests it, because a site cannot restart its Pods`;
    const fix = `give the new content a new name. If the application reloads it, annotate the workload with \`${RESTART_ANNOTATION}: "false"\``;
    return [
      {
        kind: "unseen-change",
        subject: subjectOf(workload),
        details: config,
        parts: [dataOf(read, next)],
        message,
        fix,
      },
    ];
  });
}

export function dataOf({ ref, key }: ConfigRead, { objects, textOf }: Content): string {
  const config = objects.get(formatRef(ref));
  if (config === undefined) return "";
  const data = { ...objectAt(config, "data"), ...objectAt(config, "binaryData"), ...objectAt(config, "stringData") };
  return textOf(key === ALL_KEYS ? data : (data[key] ?? null));
}
