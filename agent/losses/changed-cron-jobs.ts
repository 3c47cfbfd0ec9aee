/**
 * Other workloads turn unhealthy if their Pods cannot start. A CronJob may have no run until the
 * rollout is over, so the site checks what its next Pod will need.
 */
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { formatRef, identityOf, type KubeObject, objectAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import { offersOf, secretsMadeBy } from "../../shared/render/losses.ts";
import { isCronJob } from "../observe/observe-pod.ts";
import type { PossibleLoss } from "../store/store.ts";
import { needsAndClaimsOf } from "./judge-loss.ts";
import { objectsAfter, type Update } from "./update.ts";

export interface ChangedCronJob {
  name: string;
  object: KubeObject;
  /** This is undefined if the CronJob is new, or was suspended. */
  former: KubeObject | undefined;
}

/** Returns the CronJobs that will start other Jobs than before the update. */
export function changedCronJobs({ earlier, running }: Update): ChangedCronJob[] {
  const before = activeCronJobs(earlier);
  return [...activeCronJobs(running)]
    .map(([name, object]) => ({ name, object, former: before.get(name) }))
    .filter(({ object, former }) => former === undefined || !equalJson(jobOf(former), jobOf(object)));
}

/** Returns what the site must look for in the cluster, because no manifest provides it. */
export function newNeedsOf(cronJobs: readonly ChangedCronJob[], update: Update): PossibleLoss[] {
  const after = cronJobs.length === 0 ? [] : objectsAfter(update);
  const offered = new Set(after.flatMap((object) => [identityOf(refOf(object)), ...offersOf(object)]));
  // An operator may need minutes to write its Secret.
  const made = after.flatMap(secretsMadeBy).map((name) => name.replace(/^v1 /, ""));
  return cronJobs.flatMap(({ name, object, former }): PossibleLoss[] => {
    const known = former === undefined ? [] : needsAndClaimsOf(former);
    const needs = needsAndClaimsOf(object)
      .filter((what) => !known.includes(what) && !offered.has(what) && !made.some((secret) => what.endsWith(secret)))
      .map((what): PossibleLoss => ({ kind: "needed", object: name, what, before: [] }));
    // Whether an earlier CronJob had a node was noted before the update.
    return former === undefined ? [...needs, { kind: "nodes", object: name, what: "" }] : needs;
  });
}

function activeCronJobs(version: Update["earlier"]): Map<string, KubeObject> {
  const cronJobs = (version?.objects ?? []).filter(({ ref }) => isCronJob(ref));
  const active = cronJobs.filter(({ object }) => objectAt(object, "spec")["suspend"] !== true);
  return new Map(active.map(({ ref, object }) => [formatRef(ref), object]));
}

function jobOf(cronJob: KubeObject): ReturnType<typeof objectAt> {
  return objectAt(objectAt(cronJob, "spec"), "jobTemplate");
}
