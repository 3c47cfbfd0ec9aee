import { condition } from "../../shared/health/conditions.ts";
import {
  type DownNode,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
} from "../../shared/kubernetes/kube-object.ts";
import { parseQuantity } from "../../shared/kubernetes/quantity.ts";
import { clusterNode, mayRunOn } from "../observe/nodes.ts";

/** Returns null for a node that is ready. */
export function asDownNode(node: KubeObject): DownNode | null {
  const place = clusterNode(node);
  if (place.isReady) return null;
  const status = objectAt(node, "status");
  const allocatable = objectAt(status, "allocatable");
  return {
    name: place.name,
    since: Date.parse(String(condition(status, "Ready")?.["lastTransitionTime"])),
    hasCapacityFor: (spec) => mayRunOn(spec, place) && fits(spec, allocatable),
  };
}

function fits(spec: JsonObject, allocatable: JsonObject): boolean {
  const requests = objectsAt(spec, "containers").map((each) => objectAt(objectAt(each, "resources"), "requests"));
  return requests.flatMap(Object.keys).every((resource) => {
    const wanted = requests.reduce((sum, each) => sum + parseQuantity(each[resource] ?? 0), 0);
    return wanted <= parseQuantity(allocatable[resource] ?? 0);
  });
}
