import { type JsonObject, type KubeObject, objectAt } from "../../shared/kubernetes/kube-object.ts";
import { needsSpareRoom, nodeResourcesOf, roomFix } from "../../shared/kubernetes/pod-room.ts";
import { configReadsOf, restartAnnotationOf } from "../../shared/render/config-readers.ts";
import type { BundleVersion } from "../inspect/diff-bundles.ts";
import { type Content, contentPairs } from "./site-content.ts";
import { dataOf } from "./unseen-changes.ts";

/** Warns of a rolling update whose new Pod needs a port or device that the old Pod still has. */
export function roomWarnings(before: BundleVersion, after: BundleVersion, isReplaced = replacesPods): string[] {
  // Overlays share most objects, so each is read only once.
  const needs = new Map<KubeObject, string[]>();
  const warnings = contentPairs(before, after).flatMap(([old, next]) =>
    [...next.objects].flatMap(([name, object]) => {
      const former = old.objects.get(name);
      if (former === undefined) return [];
      const resources = needs.getOrInsertComputed(object, () => (needsSpareRoom(object) ? resourcesOf(object) : []));
      const needed = resources.find((each) => resourcesOf(former).includes(each));
      if (needed === undefined || !isReplaced(former, object, old, next)) return [];
      return `${name} starts a new Pod while the old Pod still has ${needed}, so the update fails at a site without room for both. For such sites, ${roomFix(name)}.`;
    }),
  );
  return [...new Set(warnings)];
}

function resourcesOf(workload: KubeObject): string[] {
  return nodeResourcesOf(objectAt(templateOf(workload), "spec"));
}

function templateOf(workload: KubeObject): JsonObject {
  return objectAt(objectAt(workload, "spec"), "template");
}

function replacesPods(former: KubeObject, object: KubeObject, old: Content, next: Content): boolean {
  if (old.textOf(templateOf(former)) !== next.textOf(templateOf(object))) return true;
  const restarts = restartAnnotationOf(object) === "true";
  return restarts && configReadsOf(object).some((read) => dataOf(read, old) !== dataOf(read, next));
}
