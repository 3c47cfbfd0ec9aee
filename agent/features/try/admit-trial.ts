/** These rules say when a site allows a trial, and which objects the trial may write. */
import { AGENT_NAMESPACE, type Delegation, delegationFor } from "../../../shared/contract/documents/root.ts";
import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import { isSettled } from "../../../shared/contract/messages/report.ts";
import { isAgentDeployment } from "../../../shared/kubernetes/agent-deployment.ts";
import { identityOf, isJob, type ObjectRef } from "../../../shared/kubernetes/kube-object.ts";
import type { TrialObject } from "../../../shared/kubernetes/trial-leases.ts";
import { isProtected } from "../../../shared/render/data-protection.ts";
import { delegationRefusals } from "../../../shared/render/delegation-check.ts";
import type { RenderedObject } from "../../../shared/render/render.ts";
import { blockOf } from "../../hub-link/waiting-on.ts";
import type { BundleView } from "../../reconcile/bundle-view.ts";
import type { Trust } from "../../sources/trust.ts";
import type { AgentStore, BundleState } from "../../store/store.ts";
import type { RunningBundle } from "../../target/running-bundle.ts";
import { isUrgent } from "../../target/start-checks.ts";

/** A bundle as the site runs it now. */
export interface TriedBundle {
  state: BundleState;
  view: BundleView | undefined;
  delegation: Delegation | undefined;
  /** The signed objects that the bundle owns. This is null if the version cannot be rendered. */
  objects: readonly RenderedObject[] | null;
  correctsDrift: boolean;
  healthDeadlineMs: number;
}

export function triedBundle({ state, trust, content, owns }: RunningBundle, view: BundleView | undefined): TriedBundle {
  const found = content(state.running);
  const rendered = found !== null && "rendered" in found ? found.rendered : null;
  return {
    state,
    view,
    delegation: trust.root === null ? undefined : delegationFor(trust.root.document, state.bundle),
    objects: rendered?.objects.filter(({ ref }) => owns(ref)) ?? null,
    correctsDrift: rendered?.drift === "correct",
    healthDeadlineMs: found === null ? 0 : durationMs(found.manifest.health.deadline),
  };
}

export function isLab({ record }: Trust): boolean {
  return record?.labels["ring"] === "lab" && record.retired !== true;
}

/** Returns why a trial of the bundle can neither begin nor go on, or null if it can. */
export function whyNoTrial({ state, view, objects }: TriedBundle): string | null {
  const { bundle } = state;
  if (state.state === "failed" || state.state === "stuck") return `the last update of ${bundle} has failed there`;
  if (!isSettled(state)) return `an update or rollback of ${bundle} is under way`;
  if (objects === null) return `the site cannot render its signed version of ${bundle}`;
  if (objects.some(({ ref }) => isAgentDeployment(ref))) return "the agent itself cannot be tried";
  const last = view?.lastDecision;
  // A version that the site would refuse anyway must not prevent all trials.
  if (last == null || blockOf(last.decision)?.reason !== "held" || !isUrgent(last.desired, state)) return null;
  return last.desired.isEmergency ? `an emergency version of ${bundle} has arrived` : `${bundle} is being reverted`;
}

/** `added` still needs the proof that the object does not exist. */
export function classifyObject(ref: ObjectRef, bundle: TriedBundle, store: AgentStore): TrialObject {
  const isSigned = bundle.objects?.some((each) => identityOf(each.ref) === identityOf(ref)) === true;
  const reason = whyOffLimits(ref, bundle) ?? (isSigned && !isJob(ref) ? null : whyOwned(ref, store));
  if (reason !== null) return { ref, is: "refused", reason };
  return { ref, is: isSigned && !isJob(ref) ? "changed" : "added" };
}

/** Returns why the agent would not delete such an object for a trial, or null if it would. */
export function whyOffLimits(ref: ObjectRef, { delegation }: Pick<TriedBundle, "delegation">): string | null {
  const { apiVersion, kind, namespace, name } = ref;
  if (isProtected(ref)) return `a trial changes no ${kind}`;
  if (namespace === AGENT_NAMESPACE) return `a trial changes nothing in ${AGENT_NAMESPACE}`;
  if (delegation === undefined) return "the root has no delegation for the bundle";
  const [refusal] = delegationRefusals({ apiVersion, kind, metadata: { namespace, name } }, delegation, "");
  return refusal?.message ?? null;
}

export function whyOwned(ref: ObjectRef, store: AgentStore): string | null {
  const owner = store
    .bundleStates()
    .find(({ bundle }) => store.inventory(bundle).some(({ object }) => identityOf(object) === identityOf(ref)));
  return owner === undefined ? null : `it belongs to bundle ${owner.bundle}`;
}
