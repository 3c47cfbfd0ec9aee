/** Decides how the site gives up an object without making k3s or a prune destroy a Helm release. */
import { installsRelease, isSuspended, releaseOf } from "../../shared/kubernetes/helm-releases.ts";
import { formatRef, type ObservedObject, unseenReason } from "../../shared/kubernetes/kube-object.ts";
import { helmJobHealth } from "../observe/helm-job.ts";
import type { InventoryRow } from "../store/store.ts";
import { LEFT_TO_HELM, type PlanInput, type Step, type WaitingObject } from "./apply-plan.ts";

/** Returns true if the version lets k3s manage a chart again that a rendered chart had replaced. */
function resumesChart({ desired, earlier }: PlanInput): boolean {
  const managed = desired.objects.filter(({ object }) => installsRelease(object) && !isSuspended(object));
  return managed.some((chart) =>
    earlier?.()?.objects.some(({ ref, object }) => formatRef(ref) === formatRef(chart.ref) && isSuspended(object)),
  );
}

/** Without the right to read Jobs, the site cannot tell, and keeps the HelmChartConfig. */
function runsWithoutValues({ ref, helmJob, graceEnds = 0 }: ObservedObject, { live, now }: PlanInput): boolean {
  if (!helmJob || live.helmJobs === undefined || unseenReason(live.helmJobs, helmJob.ref) !== undefined) return false;
  return helmJobHealth(helmJob, live, ref.kind, now < graceEnds).health === "healthy";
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
    if (runsWithoutValues(observed, input)) return null;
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
