import { withIrreversibleEffects } from "../hub-link/describe-jobs.ts";
import { type EventDraft } from "../hub-link/events.ts";
import type { BundleState } from "../store/store.ts";
import { commit, giveUp, passIrreversiblePhase, startUpdate, startVerifying } from "../target/bundle-state.ts";
import type { Decision } from "../target/decide.ts";

/** A new state of a bundle. It is stored together with its event in one transaction. */
export interface Transition {
  /** Name of the transaction in the journal. */
  effect: string;
  next: BundleState;
  event: EventDraft | null;
}

/** Returns the transition that a decision asks for, or null if the state stays the same. */
export function transitionOf(
  bundle: string,
  state: BundleState | null,
  decision: Decision,
  since: string,
): Transition | null {
  if (decision.do === "stay") return null;
  if (decision.do === "start") {
    const next = startUpdate(state, bundle, decision, since);
    return { effect: "state.begin", next, event: { kind: "applying", words: decision.reason } };
  }
  if (state === null) return null;
  switch (decision.do) {
    case "verify":
      return { effect: "state.verify", next: startVerifying(state, since), event: null };
    case "pass":
      return { effect: "state.pass", next: passIrreversiblePhase(state, decision.phase), event: null };
    case "commit": {
      const next = commit(state, since);
      return { effect: "state.commit", next, event: { kind: next.state === "reverted" ? "reverted" : "committed" } };
    }
    case "give-up": {
      const next = giveUp(state, decision, since);
      const kind = next.state === "reverting" ? "reverting" : "failed";
      const message = withIrreversibleEffects(decision, state);
      return {
        effect: "state.give-up",
        next,
        event: { kind, digest: state.running.digest, code: decision.code, words: message },
      };
    }
  }
}
