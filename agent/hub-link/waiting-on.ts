import { asWaitingOn, type BlockReason } from "../../shared/contract/messages/blocked.ts";
import type { HealthSummary } from "../observe/observe-object.ts";
import { type ApplyPlan, describeWaiting, isKept } from "../plan/apply-plan.ts";
import type { Blocked } from "../target/blocked.ts";
import type { Decision } from "../target/decide.ts";

/** Returns the decision if it keeps a desired version from starting, and otherwise null. */
export function blockOf(decision: Decision | null): (Blocked & { reason: BlockReason }) | null {
  if (decision?.do !== "stay") return null;
  const { reason } = decision;
  return reason === "settled" || reason === "moving" || reason === "nothing-assigned" ? null : { ...decision, reason };
}

/**
 * Returns the most important reason why a bundle waits. In order, these are a refused target, the
 * plan, health, a removed API version, a blocked update, and an object that is yet to be deleted.
 */
export function waitingReason(
  evaluation: {
    plan: ApplyPlan;
    summary: HealthSummary;
    awaitedNode?: string | null;
    unservedMessage?: string | null;
  } | null,
  decision: Decision | null,
): string | null {
  const block = blockOf(decision);
  if (block?.code != null) return asWaitingOn(block);
  const [first] = evaluation?.plan.waiting ?? [];
  if (first !== undefined && evaluation?.awaitedNode == null) return describeWaiting(first);
  const verdict = evaluation?.summary.verdict;
  if (verdict !== undefined && verdict.health !== "healthy") return verdict.reason;
  if (evaluation?.unservedMessage != null) return evaluation.unservedMessage;
  if (block !== null) return asWaitingOn(block);
  const leftOver = evaluation?.plan.leftOver.find(
    (entry) => entry.reason !== "apply" && entry.reason !== "order" && !isKept(entry),
  );
  return leftOver === undefined ? null : describeWaiting(leftOver);
}
