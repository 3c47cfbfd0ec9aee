import { formatRef } from "../../shared/kubernetes/kube-object.ts";
import { phaseOf } from "../../shared/kubernetes/object-selector.ts";
import type { ApplyPlan, Phase, PlanInput, Step, WaitingObject } from "./apply-plan.ts";
import { irreversibleJobs } from "./irreversible-jobs.ts";
import type { ObjectContext } from "./object-context.ts";
import { isNamespaceOrDefinition } from "./stages.ts";

/**
 * What each object needs, in the order of the bundle. An entry is null if the object is as desired.
 */
export type ObjectSteps = readonly (Step | WaitingObject | null)[];

export interface PhaseProgress extends Pick<ApplyPlan, "irreversiblePhase" | "openJob" | "failedPhase"> {
  /** Returns why an object must wait for an earlier phase, or null if it need not wait. */
  waitMessage(index: number): string | null;
}

/**
 * A ConfigMap or Secret is applied no later than the first workload that restarts when it changes.
 */
function phasesOfObjects(contexts: readonly ObjectContext[], phases: readonly Phase[]): number[] {
  const neededIn = new Map<string, number>();
  for (const { wanted } of contexts) {
    for (const { ref } of wanted.restart?.is === "workload" ? wanted.restart.reads : []) {
      const name = formatRef(ref);
      neededIn.set(name, Math.min(phaseOf(wanted.ref, phases), neededIn.get(name) ?? phases.length));
    }
  }
  return contexts.map(({ wanted, name }) => Math.min(phaseOf(wanted.ref, phases), neededIn.get(name) ?? phases.length));
}

/** A phase is complete when all of its objects are applied and healthy. */
export function phaseProgress(input: PlanInput, contexts: readonly ObjectContext[], steps: ObjectSteps): PhaseProgress {
  const { phases } = input;
  if (phases.length === 0)
    return { waitMessage: () => null, irreversiblePhase: null, openJob: null, failedPhase: null };
  const phaseByObject = phasesOfObjects(contexts, phases);
  const isComplete = (index: number) => steps[index] === null && contexts[index]?.verdict.health === "healthy";
  let current = phases.length;
  let firstIncomplete = -1;
  for (const [index, phase] of phaseByObject.entries())
    if (phase < current && !isComplete(index)) [current, firstIncomplete] = [phase, index];
  const { passedPhase, openJob } = irreversibleJobs(input, contexts);
  const passed = phases.slice(0, Math.max(current, passedPhase + 1));
  const irreversiblePhase = passed.findLast(({ noReturn }) => noReturn === true)?.name ?? null;
  if (current === phases.length) return { waitMessage: () => null, irreversiblePhase, openJob, failedPhase: null };
  const name = phases[current]?.name ?? "";
  const message = `phase ${name} is not complete: ${incompleteMessage(firstIncomplete, contexts, steps)}`;
  const failed = contexts.findIndex(
    ({ verdict }, index) => phaseByObject[index] === current && steps[index] === null && verdict.health === "failed",
  );
  return {
    waitMessage: (index) => {
      const { wanted } = contexts[index] as ObjectContext;
      return (phaseByObject[index] ?? 0) > current && !isNamespaceOrDefinition(wanted.ref) ? message : null;
    },
    irreversiblePhase,
    openJob,
    failedPhase: failed === -1 ? null : `phase ${name}: ${incompleteMessage(failed, contexts, steps)}`,
  };
}

/** Returns why an object is not applied or not healthy. */
export function incompleteMessage(index: number, contexts: readonly ObjectContext[], steps: ObjectSteps): string {
  const { name, verdict } = contexts[index] as ObjectContext;
  const step = steps[index] ?? null;
  if (step !== null) return `${name} ${"do" in step ? "is not applied yet" : step.message}`;
  return `${name} ${verdict.health === "healthy" ? "is not observed yet" : verdict.reason}`;
}
