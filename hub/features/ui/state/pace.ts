/** Says how an answer follows the fleet. `sparingly` is for searches that may read many rows. */
export type Pace = "closely" | "sparingly" | "never";

/** These times are in ms, on a clock that only moves forward. */
export interface Timing {
  askedAt: number;
  answeredAt: number;
}

const MIN_GAP_MS = 2_000;
const MAX_GAP_MS: Readonly<Record<Exclude<Pace, "never">, number>> = { closely: 8_000, sparingly: 60_000 };
/** The pause is this many times as long as the last request, so that pages spare a busy hub. */
const GAP_PER_REQUEST = 20;

/** Says whether to ask again. `updatedAt` is the time of the stream's last update. */
export function isDue(pace: Pace, { askedAt, answeredAt }: Timing, times: { updatedAt: number; now: number }): boolean {
  if (pace === "never" || times.updatedAt <= askedAt) return false;
  const gap = Math.max(MIN_GAP_MS, GAP_PER_REQUEST * (answeredAt - askedAt));
  return times.now - answeredAt >= Math.min(gap, MAX_GAP_MS[pace]);
}
