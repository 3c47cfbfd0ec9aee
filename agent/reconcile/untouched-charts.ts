/**
 * While a chart's repository is unreachable, no Job of the chart can succeed, not even that of a
 * rollback. But then the failed version has not changed the release either, and the site is back.
 */
import { HEALTHY } from "../../shared/kubernetes/health.ts";
import type { LiveView } from "../../shared/kubernetes/kube-object.ts";
import { revisionsOf } from "../observe/helm-job.ts";
import type { PlanInput } from "../plan/apply-plan.ts";
import type { BundleState } from "../store/store.ts";
import { isSameRevision } from "../target/bundle-state.ts";

type Health = PlanInput["health"];

/** Returns the UID of the chart's newest revision, if that is deployed. */
function deployedRevision(name: string, live: LiveView): string | undefined {
  const { helmJob, hasRule } = live.objects.get(name) ?? {};
  const [newest] = helmJob === undefined || hasRule ? [] : revisionsOf(helmJob.release, live);
  return newest?.status === "deployed" ? newest.uid : undefined;
}

/** Returns `helmRevisions` of the state, with the revisions of the healthy charts. */
export function committedRevisions(state: BundleState, health: Health, live: LiveView): Record<string, string> {
  const { helmRevisions: known = {} } = state;
  if (live.helmReleases === undefined || (state.state !== "committed" && state.state !== "reverted")) return known;
  const entries = health.flatMap(([name, verdict]) => {
    const uid = (verdict.health === "healthy" ? deployedRevision(name, live) : undefined) ?? known[name];
    return uid === undefined ? [] : [[name, uid]];
  });
  return Object.fromEntries(entries);
}

/** After a rollback, a chart is healthy if its release is still at the committed revision. */
export function withUntouchedCharts(state: BundleState, health: Health, live: LiveView): Health {
  const { helmRevisions, committed, running } = state;
  if (!helmRevisions || state.state === "committed" || !committed || !isSameRevision(committed, running)) return health;
  return health.map(([name, verdict]) => {
    const isUntouched = name in helmRevisions && deployedRevision(name, live) === helmRevisions[name];
    return [name, isUntouched ? HEALTHY : verdict];
  });
}
