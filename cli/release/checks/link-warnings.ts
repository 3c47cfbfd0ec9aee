import { hubCheckOf } from "../../../shared/documents/health-check.ts";
import { type KubeObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../../shared/list-first.ts";
import type { BundleVersion } from "../../inspect/diff-bundles.ts";
import { type Content, contentPairs } from "../site-content.ts";

const LISTED_OBJECTS = 3;

/** Advises a `hub` check if the version adds, changes or drops what can cut a site off. */
export function linkWarnings(before: BundleVersion | null, after: BundleVersion): string[] {
  if (after.manifest.remove === true || hubCheckOf(after.manifest.health.checks) !== undefined) return [];
  const names = contentPairs(before ?? after, after).flatMap(([old, next]) =>
    [...next.objects, ...old.objects]
      .filter(
        ([name, object]) => mayAffectLink(object) && (before === null || textOf(old, name) !== textOf(next, name)),
      )
      .map(([name]) => name),
  );
  if (names.length === 0) return [];
  return [
    `This version changes ${listFirst([...new Set(names)], LISTED_OBJECTS)}. If that cuts a site off from the hub, no revert can reach the site. ` +
      "To make such a site roll back by itself, add `{ name: link, hub: {} }` under health.checks in bundle.yaml.",
  ];
}

function textOf(content: Content, name: string): string {
  return content.textOf(content.objects.get(name) ?? null);
}

/** Calico and Cilium have their own kinds of network policies, such as GlobalNetworkPolicy. */
function mayAffectLink(object: KubeObject): boolean {
  if (object.kind.endsWith("NetworkPolicy") || object.metadata.namespace === "kube-system") return true;
  const workload = object.kind === "CronJob" ? objectAt(objectAt(object, "spec"), "jobTemplate") : object;
  const pod = object.kind === "Pod" ? object : objectAt(objectAt(workload, "spec"), "template");
  return objectAt(pod, "spec")["hostNetwork"] === true;
}
