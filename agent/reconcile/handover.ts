import { blocked } from "../target/blocked.ts";
import { type Decision, type DecisionInput, decide } from "../target/decide.ts";
import type { Evaluation } from "./evaluate.ts";
import type { TrialState } from "./trial-state.ts";

/** On probation the agent must see soon that it has passed, or that the old one took back. */
const PROBATION_WAKE_MS = 1_000;

/**
 * `decide`, with the rules for a version of the agent: only the new agent commits it, and only the
 * old one gives it up. So the hub sees a success only after the new agent has acted.
 */
export class Handover {
  private readonly trial: TrialState;

  constructor(trial: TrialState) {
    this.trial = trial;
  }

  /** `now`: monotonic, ms. */
  decide(input: DecisionInput, evaluation: Pick<Evaluation, "newAgent" | "hasOwnAgent"> | null, now: number): Decision {
    if (this.trial.predecessor !== null && evaluation?.hasOwnAgent === true) return this.decideOnProbation(input);
    if (evaluation?.newAgent == null) return decide(input);
    const elapsedMs = Math.min(input.progress.elapsedMs, now - this.trial.postponedAt);
    return this.decideOnSuccessor({ ...input, progress: { ...input.progress, elapsedMs } }, evaluation.newAgent);
  }

  onStored(decision: Decision): void {
    if (decision.do === "give-up" && decision.undoesCommit === true) this.trial.takenBack = null;
  }

  dueIn(): number[] {
    return this.trial.predecessor === null ? [] : [PROBATION_WAKE_MS];
  }

  private decideOnSuccessor(input: DecisionInput, successor: string): Decision {
    const { takenBack } = this.trial;
    if (takenBack?.from === successor)
      return { do: "give-up", code: "unhealthy", message: takenBack.message, needsPerson: false, undoesCommit: true };
    const decision = decide(input);
    const state = input.bundleState?.state;
    const hasPassed = decision.do === "commit" && state === "verifying";
    // After a repair by `skerry-agent install`, another agent acts than the committed one.
    const isDue = decision.do === "stay" && state === "committed" && input.progress.health.health === "healthy";
    if (hasPassed || isDue) this.trial.onSuccessor(successor, input.progress.deadlineMs);
    return hasPassed ? blocked("moving") : decision;
  }

  /** Another version waits until it is clear which of the two agents stays. */
  private decideOnProbation(input: DecisionInput): Decision {
    const { health, healthyForMs, requiredHealthyMs } = input.progress;
    const isHealthy = health.health === "healthy" && healthyForMs >= requiredHealthyMs;
    if (input.bundleState?.state === "committed" && isHealthy) this.trial.isProven = true;
    const decision = decide({ ...input, desired: null });
    return decision.do === "give-up" ? blocked("moving") : decision;
  }
}
