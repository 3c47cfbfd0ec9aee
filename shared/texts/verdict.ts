import type { RunView, Verdict } from "../contract/api/fleet.ts";
import type { HeldByView } from "../contract/api/run-status.ts";

/** The hub sends no verdict for a run that has ended for good. */
export function verdictOf({ verdict, phase }: Pick<RunView, "phase" | "verdict">): Verdict {
  return verdict ?? { hasFailed: phase === "aborted" || phase === "reverted", needsPerson: false };
}

/** An archived run has no blockers. */
export function blockersOf({ blockers = [] }: Pick<RunView, "blockers">): readonly { kind: string }[] {
  return blockers;
}

/** Returns the decisive reason that holds the run, if it is one of these. */
export function decisiveReason({ heldBy = [] }: Pick<RunView, "heldBy">, ...reasons: string[]): HeldByView | undefined {
  const [first] = heldBy;
  return first !== undefined && reasons.includes(first.reason) ? first : undefined;
}

/** Names the people who have approved already, and the person who has started the run. */
export function excludedApprovers(run: Pick<RunView, "heldBy">): string[] {
  return [excludedApprover(run) ?? [], decisiveReason(run, "approval")?.approvedBy ?? []].flat();
}

/** Names the person who has started the run, and so cannot give the approval that it waits for. */
export function excludedApprover(run: Pick<RunView, "heldBy">): string | undefined {
  return decisiveReason(run, "approval", "takeovers")?.figures["notBy"]?.toString();
}
