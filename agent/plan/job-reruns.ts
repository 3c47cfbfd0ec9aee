import { formatRef } from "../../shared/kubernetes/kube-object.ts";
import type { RenderedBundle } from "../../shared/render/render.ts";
import type { BundleState } from "../store/store.ts";
import type { PlanInput } from "./apply-plan.ts";

/**
 * Adds the Jobs that an update runs because their secret values differ from those of their last
 * run. This also applies to a rollback, because the server that checks a password must get the old
 * password back.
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
    // An older agent ran the Job and recorded no values. The hash of the object covers the values,
    // so it is compared instead.
    const isSameVersion = state.committed.digest === desired.digest;
    return isSameVersion && (committed?.get(name) ?? hash) !== hash ? [name] : [];
  });
  if (reruns.length === 0) return jobs;
  return { ...jobs, reruns, records: jobs.records.filter(({ object }) => !reruns.includes(formatRef(object))) };
}

/**
 * Returns true if the update runs this Job. The caller must still check whether a record shows that
 * the Job has run.
 */
export function isJobDue(name: string, { run, reruns = [] }: PlanInput["jobs"]): boolean {
  return run || reruns.includes(name);
}
