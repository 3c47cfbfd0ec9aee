import { isAgentDeployment } from "../../shared/kubernetes/agent-deployment.ts";
import type { LiveView, ObservedPod } from "../../shared/kubernetes/kube-object.ts";
import { isSettled } from "../../shared/messages/report.ts";
import type { PodOwner } from "../crashes/crash-finder.ts";
import { hasCurrentTemplate, hasPods } from "../observe/observe-pod.ts";
import type { BundleState } from "../store/store.ts";
import type { BundleView } from "./bundle-view.ts";

/**
 * Returns null if the Pod belongs to no bundle. It also returns null for a Pod that an update or
 * rollback has not replaced yet, because the crashes of one version must not count for another.
 */
export function podOwnerOf(
  pod: ObservedPod,
  live: LiveView,
  bundleOf: (bundle: string) => { state: BundleState | null; view: BundleView | undefined },
): PodOwner | null {
  const workload = live.objects.get(pod.workload);
  if (workload === undefined || isAgentDeployment(workload.ref)) return null;
  const { state, view } = bundleOf(workload.bundle);
  if (state === null || view?.running == null || view.observed === null) return null;
  const isUpdated = hasCurrentTemplate(pod, workload) && !view.unapplied.has(pod.workload);
  if (!isSettled(state) && !isUpdated) return null;
  return { bundle: state.bundle, workload, revision: state.running, allowedSites: view.running.logSites };
}

/**
 * Returns the bundles with a workload whose crashes the agent would miss. It may be forbidden to
 * watch the Pods, and it cannot watch its own end.
 */
export function bundlesWithUnseenPods({ objects, podsForbidden }: LiveView): Set<string> {
  const bundles = new Set<string>();
  for (const { ref, bundle } of objects.values())
    if (isAgentDeployment(ref) || (podsForbidden?.has(ref.namespace) === true && hasPods(ref))) bundles.add(bundle);
  return bundles;
}
