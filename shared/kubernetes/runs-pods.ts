import { installsRelease } from "./helm-releases.ts";
import { groupKindOf, type Json, type KubeObject, objectAt } from "./kube-object.ts";

const SCALED = new Set(["Deployment.apps", "StatefulSet.apps", "ReplicaSet.apps", "ReplicationController"]);
/** A Job runs only during the update, so it does not show that an application keeps running. */
const UNSCALED = new Set(["DaemonSet.apps", "CronJob.batch", "Pod"]);

/** Lists the replicas of each workload among the objects. An entry can be a `${VARIABLE}`. */
export function replicasOfWorkloads(objects: readonly KubeObject[]): Json[] {
  return objects.flatMap((object) => {
    const kind = groupKindOf(object);
    if (SCALED.has(kind)) return [objectAt(object, "spec")["replicas"] ?? 1];
    return UNSCALED.has(kind) || installsRelease(object) ? [1] : [];
  });
}

/** Says whether any of these workloads has a Pod. A variable without a known value may give one. */
export function runsPods(replicas: readonly Json[], valueOf: (variable: string) => unknown = () => undefined): boolean {
  return replicas.some((count) => {
    const variable = /^\$\{(\w+)\}$/.exec(String(count))?.[1];
    return String(variable === undefined ? count : valueOf(variable)) !== "0";
  });
}
