import type { Reason, ReasonKind } from "../../rollout/model/reason.ts";
import type { Phase } from "../../rollout/model/run.ts";
import { countingReason, isPause } from "../../rollout/status/reasons.ts";

/**
 * The alert rules of users match these values of the label `reason`, so several reasons share one.
 * Any other wait is `moving`, and any other pause is `paused-person`.
 */
const LABELS: Partial<Record<ReasonKind, string>> = {
  preparing: "preparing",
  soaking: "soaking",
  quorum: "quorum",
  reconnecting: "quorum",
  silent: "quorum",
  drives: "quorum",
  approval: "approval",
  takeovers: "approval",
  after: "after",
  queued: "queued",
  failures: "paused-failures",
  "cannot-pass": "paused-cannotPass",
  "stayed-broken": "paused-cannotPass",
  harmed: "paused-cannotPass",
  "not-ready": "paused-notReady",
  "no-sites": "paused-nobody",
  "unhealthy-before": "paused-nobody",
  "lost-claims": "paused-nobody",
  "no-pods": "paused-nobody",
  "too-many-offline": "paused-silent",
  file: "paused-file",
  crashes: "paused-crashes",
};

/** Returns what a run waits for, or null if it has ended. */
export function waitLabel(phase: Pick<Phase, "kind">, heldBy: readonly Reason[]): string | null {
  const reason = countingReason(heldBy);
  if (reason === undefined) return phase.kind === "reverting" ? "reverting" : null;
  if (reason.kind === "suspect" && reason.trouble === "silence") return "quorum";
  return LABELS[reason.kind] ?? (isPause(reason) ? "paused-person" : "moving");
}
