import type { EventDraft } from "../hub-link/events.ts";
import type { Trust } from "../sources/trust.ts";
import type { AgentStore } from "../store/store.ts";
import type { Decision } from "../target/decide.ts";
import type { DesiredState } from "../target/desired-state.ts";

/**
 * This id distinguishes the refusal of a desired state from refusals of a source's content. It
 * cannot collide, because the ids of versions contain no spaces.
 */
export const TARGET_REFUSAL_ID = "what is wanted here";

/**
 * Stores that the desired state is refused, and records an event if the version or the reason is
 * new. During an update the last refusal stays, because nothing is decided about the next version
 * then.
 */
export function recordTargetRefusal(
  store: AgentStore,
  bundle: string,
  { decision, desired, trust }: { decision: Decision; desired: DesiredState | null; trust: Trust },
  now: number,
  recordEvent: (event: EventDraft) => void,
): void {
  if (decision.do !== "stay" || decision.reason === "moving") return;
  const before = store.refusal(bundle, TARGET_REFUSAL_ID);
  const { code, reason, message } = decision;
  if (code === null || desired === null) {
    if (before !== null) store.deleteRefusal(bundle, TARGET_REFUSAL_ID);
    return;
  }
  const { digest } = desired;
  if (before?.digest === digest && before.code === code && before.reason === reason) return;
  const eventMessage = `${reason}: ${message}`;
  const root = trust.root?.document.number ?? 0;
  const record = trust.record?.number ?? 0;
  store.transaction("state.refuse", () => {
    store.saveRefusal({
      bundle,
      id: TARGET_REFUSAL_ID,
      digest,
      pair: null,
      code,
      reason,
      words: eventMessage,
      root,
      record,
      at: now,
    });
    recordEvent({ kind: "refused", digest, code, words: eventMessage });
  });
}
