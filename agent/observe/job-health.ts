import { failed } from "../../shared/health/conditions.ts";
import { HEALTHY, type HealthVerdict } from "../../shared/kubernetes/health.ts";
import { formatRef, isJob } from "../../shared/kubernetes/kube-object.ts";
import type { RenderedBundle } from "../../shared/render/render.ts";
import type { JobRecord } from "../store/store.ts";

/** This annotation records which version started a Job, for a site that has lost its disk. */
export const STARTED_BY = "skerry.dev/started-by";

/**
 * Returns the health of Jobs that need not be in the cluster. Completed Jobs are deleted, and a
 * rollback runs no Jobs, in which case `jobs.run` is false.
 */
export function recordedJobHealth(
  rendered: Pick<RenderedBundle, "objects" | "digest">,
  jobs: { run: boolean; reruns?: readonly string[]; records: readonly JobRecord[] },
): Map<string, HealthVerdict> {
  const verdicts = new Map<string, HealthVerdict>();
  for (const { ref } of rendered.objects) {
    if (!isJob(ref)) continue;
    const name = formatRef(ref);
    const record = jobs.records.find(({ object, digest }) => digest === rendered.digest && formatRef(object) === name);
    if (record === undefined && !jobs.run && jobs.reruns?.includes(name) !== true) verdicts.set(name, HEALTHY);
    if (record?.result === "complete") verdicts.set(name, HEALTHY);
    if (record?.result === "failed") verdicts.set(name, failed("has failed"));
  }
  return verdicts;
}
