/** Decides how the site gives up an object without making k3s or a prune destroy a Helm release. */
import { installsRelease, isSuspended, releaseOf } from "../../shared/kubernetes/helm-releases.ts";
import { formatRef, type ObjectRef, type ObservedObject, unseenReason } from "../../shared/kubernetes/kube-object.ts";
import { REPLACE_MS } from "../observe/helm-job.ts";
import { healthOfObjects } from "../observe/observe-object.ts";
import type { InventoryRow } from "../store/store.ts";
import { LEFT_TO_HELM, type PlanInput, type Step, type WaitingObject } from "./apply-plan.ts";

/** Returns true if the version lets k3s manage a chart again that a rendered chart had replaced. */
function resumesChart({ desired, earlier }: PlanInput): boolean {
  const managed = desired.objects.filter(({ object }) => installsRelease(object) && !isSuspended(object));
  return managed.some((chart) =>
    earlier?.()?.objects.some(({ ref, object }) => formatRef(ref) === formatRef(chart.ref) && isSuspended(object)),
  );
}

/** While k3s repeats a failed upgrade, its Job is Complete or absent for a moment each time. */
function runsWithoutValues(config: ObjectRef, job: ObjectRef, { live, now }: PlanInput): boolean {
  const { helmJobs } = live;
  if (helmJobs === undefined || unseenReason(helmJobs, job) !== undefined) return false;
  const { lastDeletionAt = Number.NEGATIVE_INFINITY } = helmJobs;
  const isSteady = now >= (helmJobs.objects.get(formatRef(job))?.graceEnds ?? lastDeletionAt + REPLACE_MS);
  return isSteady && healthOfObjects({ objects: [{ ref: config }] }, live, new Map(), now)[0]?.[1].health === "healthy";
}

/** Returns what must happen in place of the deletion of an object, or null if nothing must. */
export function beforeDeletion(
  observed: ObservedObject,
  row: InventoryRow,
  stage: number,
  input: PlanInput,
): Step | WaitingObject | null {
  const { ref, uid, helmJob, ofRelease } = observed;
  const [leave, isPrepared] = [{ do: "leave", stage, ref, uid } as const, row.desired === LEFT_TO_HELM];
  // With the HelmChartConfig, its policy would go too, and k3s would reinstall a failed release.
  if (ref.kind === "HelmChartConfig" && helmJob?.keepsRelease === true) {
    if (!isPrepared) return { ...leave, part: "values" };
    if (runsWithoutValues(ref, helmJob.ref, input)) return null;
    return { reason: "deletion", object: formatRef(ref), message: "is deleted when its chart runs without its values" };
  }
  // Which objects belong to the chart shows only when Helm has upgraded it.
  if (!input.isSettled && resumesChart(input)) {
    if (!isPrepared) return { ...leave, part: "fields" };
    return { reason: "order", object: formatRef(ref), message: "stays until Helm has upgraded its chart" };
  }
  const isOfChart = input.desired.objects.some(({ object }) => {
    const release = installsRelease(object) && !isSuspended(object) ? releaseOf(object) : null;
    return release !== null && `${release.namespace}/${release.name}` === ofRelease;
  });
  return isOfChart ? { ...leave, part: "object" } : null;
}
