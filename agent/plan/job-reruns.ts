import { formatRef } from "../../shared/kubernetes/kube-object.ts";
import type { RenderedBundle } from "../../shared/render/render.ts";
import type { BundleState } from "../store/store.ts";
import type { PlanInput } from "./apply-plan.ts";

/**
 * Adds the Jobs that an update runs because their secret values differ from those of their last
 * run. This holds in a rollback, too: the old password must return to the server that checks it.
 */
export function withReruns(
  jobs: PlanInput["jobs"],
  desired: RenderedBundle,
  state: Pick<BundleState, "committed"> | null,
  committed: PlanInput["committed"],
): PlanInput["jobs"] {
  const reruns = desired.objects.flatMap(({ ref, hash, secretValues }) => {
    if (secretValues === undefined) return [];
    const name = formatRef(ref);
    const last = jobs.records.findLast(({ object }) => formatRef(object) === name)?.secretValues;
    if (last !== undefined) return last === secretValues ? [] : [name];
    // A site that has lost its disk cannot tell with which values the Job has run.
    if (state?.committed == null) return jobs.run ? [] : [name];
    // An older agent ran the Job. The hash covers the values.
    const isSameVersion = state.committed.digest === desired.digest;
    return isSameVersion && (committed?.get(name) ?? hash) !== hash ? [name] : [];
  });
  if (reruns.length === 0) return jobs;
  return { ...jobs, reruns, records: jobs.records.filter(({ object }) => !reruns.includes(formatRef(object))) };
}

/** Whether the update runs this Job, unless its record says that it has run. */
export function isJobDue(name: string, { run, reruns = [] }: PlanInput["jobs"]): boolean {
  return run || reruns.includes(name);
}
