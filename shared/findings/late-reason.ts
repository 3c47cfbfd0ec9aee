import type { RunView } from "../contract/api/fleet.ts";
import { decisiveReason } from "../texts/verdict.ts";

/**
 * A site's reason arrives in an event after the report that pauses the run. Whoever tells people of
 * the pause only once waits this long for it.
 */
export const REASON_WAIT_MS = 30_000;

export function lacksReason(run: Pick<RunView, "heldBy" | "reasons">): boolean {
  const failure = decisiveReason(run, "failures", "cannot-pass", "stayed-broken", "harmed", "not-ready");
  return failure !== undefined && run.reasons.length === 0;
}
