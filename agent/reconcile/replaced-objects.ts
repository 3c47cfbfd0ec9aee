import { identityOf } from "../../shared/kubernetes/kube-object.ts";
import { mayDelete, type PruneAllow } from "../../shared/render/data-protection.ts";
import type { CompletedStep } from "../apply/execute-plan.ts";
import { replacesClaim } from "../hub-link/events.ts";
import type { BundleState } from "../store/store.ts";

const MAX_RECREATED = 200;

/**
 * Notes the objects that these steps have recreated, and the loss of a volume claim that `allow`
 * does not select.
 */
export function withReplacedObjects(
  state: BundleState,
  steps: readonly CompletedStep[],
  allow: PruneAllow,
): BundleState {
  const { digest, values } = state.running;
  const hasLostClaim = steps.some((done) => replacesClaim(done) && !mayDelete(done.step.ref, allow));
  // The outcome does not tell, because a later cycle may create the object that this one deletes.
  const names = steps.flatMap(({ step, isReplaced }) =>
    isReplaced && step.do === "apply" && step.ifImmutable === "recreate" ? identityOf(step.ref) : [],
  );
  const recreated = [...new Set([...names, ...(state.recreated ?? [])])].slice(0, MAX_RECREATED);
  return { ...state, ...(names.length > 0 && { recreated }), ...(hasLostClaim && { lostClaim: { digest, values } }) };
}
