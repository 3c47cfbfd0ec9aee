/**
 * With the failure policy `reinstall`, which is the default, k3s answers a failed upgrade by
 * uninstalling the chart with its volume claims. The site sends another policy where that would
 * lose data, or would undo the protection that the chart has now.
 */
import { failurePolicyOf, isHelmChart, isSuspended } from "../../shared/kubernetes/helm-releases.ts";
import { FIELD_MANAGER, type KubeObject, objectAt, objectsAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import type { PruneAllow } from "../../shared/render/data-protection.ts";
import { type Kube, refusesValues } from "../kube/kube.ts";
import { installJobOf, jobSettings } from "../observe/helm-job.ts";
import type { ChartUpdate } from "../plan/apply-plan.ts";
import { claimLostWithRelease } from "./claim-guard.ts";
import { chartOf, GUARD, unlessForbidden } from "./release-claims.ts";

type Client = Pick<Kube, "get" | "list" | "apply">;

/** Returns a HelmChart or HelmChartConfig with the policy to send, and other objects unchanged. */
export async function withSafePolicy(
  desired: KubeObject,
  update: ChartUpdate,
  allow: PruneAllow,
  kube: Client,
): Promise<KubeObject> {
  if (!isHelmChart(desired) || isSuspended(desired)) return desired;
  const chart = update.ownChart ?? (await chartOf(desired, kube));
  // The default of a HelmChartConfig would override the policy of its chart.
  const policy = failurePolicyOf(desired) ?? failurePolicyOf(chart) ?? "reinstall";
  if (policy !== "reinstall") return withPolicy(desired, policy);
  const hasData = (await claimLostWithRelease(chart, update.isRollingBack ? [] : allow, kube)) !== null;
  if (!hasData && !keepsObjects(desired, await kube.get(refOf(desired)), update)) return desired;
  if (await knowsRetry(desired, kube)) return withPolicy(desired, "retry");
  return hasData ? withPolicy(desired, "abort") : desired;
}

/** A chart without data usually keeps `reinstall`, which it needs to change an immutable field. */
function keepsObjects(desired: KubeObject, live: KubeObject | null, update: ChartUpdate): boolean {
  if (live !== null && failurePolicyOf(live) === "retry" && (update.isRollingBack || update.isUnhealthy)) return true;
  if (failurePolicyOf(desired) !== undefined) return false;
  // A mistake in the values for a chart of k3s must not uninstall the cluster's ingress.
  if (desired.kind === "HelmChartConfig") return update.ownChart === undefined;
  // A changed Secret upgrades the chart without another apply, and by then it may have data.
  return live === null && objectsAt(objectAt(desired, "spec"), "valuesSecrets").length > 0;
}

/** Newer CRDs refuse an unknown policy. An old controller accepts it, and treats it as `abort`. */
async function knowsRetry(desired: KubeObject, kube: Client): Promise<boolean> {
  const job = await unlessForbidden(kube.get(installJobOf(refOf(desired))));
  const { policy, hash } = jobSettings(job ?? {});
  if (policy !== undefined && hash === undefined) return false;
  try {
    await kube.apply(withPolicy(desired, "retry"), { manager: FIELD_MANAGER, force: true, dryRun: true });
    return true;
  } catch (error) {
    if (!refusesValues(error)) throw error;
    return !error.fields.includes("spec.failurePolicy");
  }
}

/** Before a chart changes, its policy goes into a HelmChartConfig that would override it. */
export async function protectFromConfig(chart: KubeObject, kube: Client): Promise<void> {
  const policy = failurePolicyOf(chart) ?? "reinstall";
  if (!isHelmChart(chart) || chart.kind !== "HelmChart" || policy === "reinstall") return;
  const { apiVersion, name, namespace } = refOf(chart);
  const config = { apiVersion, kind: "HelmChartConfig", metadata: { name, namespace } };
  const live = await unlessForbidden(kube.get(refOf(config)));
  if (live && failurePolicyOf(live) === "reinstall") await kube.apply(withPolicy(config, policy), GUARD);
}

/**
 * Before a HelmChartConfig is deleted, its policy goes into a chart with data. The chart's own
 * policy applies from then on, perhaps to an upgrade that k3s has not even begun.
 */
export async function protectWithoutConfig(config: KubeObject, allow: PruneAllow, kube: Client): Promise<void> {
  const { apiVersion, name, namespace } = refOf(config);
  const chart = { apiVersion, kind: "HelmChart", metadata: { name, namespace } };
  const [live, policy] = [await unlessForbidden(kube.get(refOf(chart))), failurePolicyOf(config)];
  if (!live || policy === undefined || (failurePolicyOf(live) ?? "reinstall") !== "reinstall") return;
  if ((await claimLostWithRelease(live, allow, kube)) !== null)
    await unlessForbidden(kube.apply(withPolicy(chart, policy), GUARD));
}

function withPolicy(object: KubeObject, failurePolicy: string): KubeObject {
  return { ...object, spec: { ...objectAt(object, "spec"), failurePolicy } };
}
