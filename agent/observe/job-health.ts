import { HEALTHY, type HealthVerdict } from "../../shared/kubernetes/health.ts";
import { formatRef, groupKindOf } from "../../shared/kubernetes/kube-object.ts";
import type { RenderedBundle } from "../../shared/render/render.ts";
import type { JobRecord } from "../store/store.ts";
import { failed } from "./conditions.ts";

/** The annotation of a Job that names its version, for a site that has lost its disk. */
export const STARTED_BY = "skerry.dev/started-by";

/**
 * The health of Jobs that are not in the cluster: completed ones are deleted, and a rollback runs
 * none (`run`).
 */
export function recordedJobHealth(
  rendered: Pick<RenderedBundle, "objects" | "digest">,
  jobs: { run: boolean; reruns?: readonly string[]; records: readonly JobRecord[] },
): Map<string, HealthVerdict> {
  const verdicts = new Map<string, HealthVerdict>();
  for (const { ref } of rendered.objects) {
    if (groupKindOf(ref) !== "Job.batch") continue;
    const name = formatRef(ref);
    const record = jobs.records.find(({ object, digest }) => digest === rendered.digest && formatRef(object) === name);
    if (record === undefined && !jobs.run && jobs.reruns?.includes(name) !== true) verdicts.set(name, HEALTHY);
    if (record?.result === "complete") verdicts.set(name, HEALTHY);
    if (record?.result === "failed") verdicts.set(name, failed("has failed"));
  }
  return verdicts;
}
