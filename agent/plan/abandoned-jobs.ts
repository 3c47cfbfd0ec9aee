import { formatRef, objectAt } from "../../shared/kubernetes/kube-object.ts";
import type { PlanInput, Step, WaitingObject } from "./apply-plan.ts";
import type { ObjectContext } from "./object-context.ts";
import { stageOf } from "./stages.ts";

/**
 * A Job that cannot start never ends. So the site deletes such a Job of an earlier template after a
 * rollback or a revert, and whenever the Job keeps its CronJob from running. This delays no update.
 */
export function abandonedJobs(
  contexts: readonly ObjectContext[],
  { history, isSettled, live, backoff, now }: PlanInput,
): { steps: Step[]; leftOver: WaitingObject[] } {
  const [steps, leftOver]: [Step[], WaitingObject[]] = [[], []];
  for (const { ref, uid, cronJob, template } of live.stalledJobs?.(now) ?? []) {
    const owner = contexts.find(({ name }) => name === cronJob);
    if (owner?.because !== null || (owner.observed?.jobTemplate ?? template) === template) continue;
    const isBlocking = objectAt(owner.wanted.object, "spec")["concurrencyPolicy"] === "Forbid";
    // Until the commit, a rollback may make the Job's template the current one again.
    if (!history?.isUndo && !(isBlocking && isSettled)) continue;
    const object = formatRef(ref);
    const retry = backoff.get(object);
    if (retry === undefined || retry.until <= now)
      steps.push({ do: "delete", stage: stageOf(ref), ref, uid, because: "blocking" });
    else if (retry.attempts !== 0)
      leftOver.push({ reason: "backoff", object, message: retry.message, isRefused: true });
  }
  return { steps, leftOver };
}
