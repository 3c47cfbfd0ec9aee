import type { Lane } from "../contract/documents/rollout.ts";

/** Each text says what the lane does to a run, and follows a subject such as "it" or "which". */
export const LANE_EFFECTS = {
  fast: "shortens the soaks of planned waves to 15 minutes",
  emergency: "skips planned waves, soaks, windows and freezes",
} as const satisfies Record<Lane, string>;

export function laneOfRun({ isFast, isEmergency }: { isFast?: true; isEmergency?: true }): Lane | undefined {
  if (isEmergency) return "emergency";
  return isFast ? "fast" : undefined;
}
