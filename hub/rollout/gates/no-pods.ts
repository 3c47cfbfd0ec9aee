import { precedingOf } from "../facts/blockers.ts";
import { NO_SITES, type Reason } from "../model/reason.ts";
import type { EntryInput, GateInput } from "./gate.ts";

/**
 * A version without Pods is always healthy, so a person must say that the application may stop.
 * The run pauses once, as soon as its first wave has the version.
 */
export function noPodsGate({ run, open, found, isBlocked }: GateInput): Reason[] {
  const [first, second] = run.plan.waves;
  const isUpdated = !isBlocked && (found[0]?.kind ?? "soaking") === "soaking";
  return run.stopsPods && first && second && open === 0 && isUpdated ? [noPods(first.name)] : [];
}

/** With `after`, another rollout was the first wave. */
export function noPodsAfterOtherRolloutGate({ run, index }: EntryInput): Reason[] {
  return run.stopsPods && index === 0 && precedingOf(run).length > 0 ? [noPods(null)] : [];
}

function noPods(wave: string | null): Reason {
  return { kind: "no-pods", wave, sites: NO_SITES };
}
