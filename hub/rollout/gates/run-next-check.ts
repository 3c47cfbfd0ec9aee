import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import { nextFreeSlot } from "../desired/pace.ts";
import { completedAt, type History } from "../facts/history.ts";
import type { SiteCounts } from "../facts/site-counts.ts";
import { changeOnWholeMinutes } from "../facts/windows.ts";
import type { Reason } from "../model/reason.ts";
import { type Run, rulesOf } from "../model/run.ts";

const SECOND_MS = 1_000;
const MINUTE_MS = 60_000;

/**
 * Returns when the run needs its next step if nothing else happens, or infinity for never. Every
 * use of `now` in a step needs a matching time here, or the step will come too late.
 */
export function nextRunCheck(
  { run, heldBy }: { run: Run; heldBy: readonly Reason[] },
  counts: SiteCounts,
  history: History,
  now: number,
): number {
  return Math.min(
    counts.deadlines.next(),
    ...heldBy.flatMap(({ checkAt = now }) => (checkAt > now ? checkAt : [])),
    nextFreeSlot(run, now),
    endOfSoaks(run, history, now),
    nextWindow(run, now),
  );
}

/** Returns the next time at which a rollout in `after` has been completed for its soak time. */
function endOfSoaks({ stage, spec, target }: Run, history: History, now: number): number {
  if (stage.kind !== "planned") return Number.POSITIVE_INFINITY;
  const ends = (spec.after ?? []).map(
    ({ rollout, soak = "0" }) => (completedAt(history, rollout, target) ?? Number.POSITIVE_INFINITY) + durationMs(soak),
  );
  return Math.min(Number.POSITIVE_INFINITY, ...ends.filter((end) => end > now));
}

function nextWindow(run: Run, now: number): number {
  const { windows } = rulesOf(run);
  if (windows === undefined) return Number.POSITIVE_INFINITY;
  const every = changeOnWholeMinutes(windows) ? MINUTE_MS : SECOND_MS;
  return (Math.floor(now / every) + 1) * every;
}
