import { isJob, type ObservedPod, unseenReason } from "../../shared/kubernetes/kube-object.ts";
import { phaseOf } from "../../shared/kubernetes/object-selector.ts";
import type { JobRecord } from "../store/store.ts";
import type { OpenJob, PlanInput } from "./apply-plan.ts";
import { jobRecordOf, podsOfJob } from "./jobs.ts";
import type { ObjectContext } from "./object-context.ts";

export interface IrreversibleJobs {
  /**
   * The index of the last irreversible phase in which a Job has changed data, or -1 if there is
   * none.
   */
  passedPhase: number;
  openJob: OpenJob | null;
}

/**
 * Finds out what the Jobs of irreversible phases have done. A Job changes data whether or not its
 * phase completes, so each Job counts on its own.
 */
export function irreversibleJobs(input: PlanInput, contexts: readonly ObjectContext[]): IrreversibleJobs {
  const result: IrreversibleJobs = { passedPhase: -1, openJob: null };
  for (const context of contexts) {
    const record = isJob(context.wanted.ref) ? jobRecordOf(context.wanted, input) : undefined;
    if (record === undefined) continue;
    const index = phaseOf(context.wanted.ref, input.phases);
    const phase = input.phases[index];
    if (phase?.noReturn !== true) continue;
    if (countsAsSucceeded(context, record, input)) result.passedPhase = Math.max(result.passedPhase, index);
    else if (record.result === null && !wasRefused(context, record, input))
      result.openJob ??= { object: context.name, phase: phase.name, isFailing: context.verdict.health === "failed" };
  }
  return result;
}

/**
 * A Pod on a node that is down can finish its work unseen. Kubernetes counts that Pod as failed,
 * so the result of the Job no longer tells whether the data has changed.
 */
function countsAsSucceeded(
  { name, observed, verdict }: ObjectContext,
  record: JobRecord,
  { live }: PlanInput,
): boolean {
  if (record.result === "complete" || (observed?.uid === record.uid && verdict.health === "healthy")) return true;
  const isLost = ({ node }: ObservedPod): boolean => live.downNodes?.some((down) => down.name === node) === true;
  return podsOfJob(name, record, live).some((pod) => (pod.hasEnded ? pod.problem === null : isLost(pod)));
}

/**
 * Returns true if the request to create the Job has failed, and the cluster shows that the Job does
 * not exist.
 */
function wasRefused({ wanted, name, observed }: ObjectContext, { uid }: JobRecord, input: PlanInput): boolean {
  const isAbsent = observed === undefined && unseenReason(input.live, wanted.ref) === undefined;
  return uid === null && isAbsent && input.backoff.has(name);
}
