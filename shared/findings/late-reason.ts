import type { RunView } from "../api/fleet.ts";

/**
 * A site's reason arrives in an event after the report that pauses the run. Whoever tells people of
 * the pause only once waits this long for it.
 */
export const REASON_WAIT_MS = 30_000;

export function lacksReason({ because, reasons }: Pick<RunView, "because" | "reasons">): boolean {
  return because.kind === "paused" && "failed" in because.why && reasons.length === 0;
}
