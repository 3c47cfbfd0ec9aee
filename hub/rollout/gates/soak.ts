import type { PlannedWave } from "../../../shared/waves/plan.ts";
import { unusualBreaks } from "../facts/unusual-break.ts";
import type { Reason } from "../model/reason.ts";
import { soakOf } from "../model/run.ts";
import type { GateInput } from "./gate.ts";

/**
 * Says how long the open wave has soaked, given that `needed` of its sites are healthy. The wave
 * has one clock, so a site that restarts or comes late does not delay it. But a quorum of the sites
 * must have gathered the time.
 */
export function soakOfWave(
  { run, open, counts, fleet, facts: { now } }: GateInput,
  { needed, quorum }: { needed: number; quorum: number },
): Pick<Reason<"soaking">, "shortestSeconds" | "soakSeconds" | "checkAt"> {
  const soakSeconds = soakOf(run, run.plan.waves[open] as PlannedWave);
  const secondsSince = (time: number): number => Math.floor((now - time) / 1000);
  const { soaksSince = now, clearedAt = Number.NEGATIVE_INFINITY } = run;
  const lastBreak = Math.max(clearedAt, ...unusualBreaks(run, fleet, now).map(({ endedAt }) => endedAt));
  const shortestSeconds = Math.min(
    Math.max(secondsSince(soaksSince), counts.healthySeconds(open, needed)),
    counts.healthySeconds(open, Math.min(needed, quorum)),
    secondsSince(lastBreak),
  );
  const ends = [soaksSince, lastBreak].map((time) => time + soakSeconds * 1000).filter((time) => time > now);
  return { shortestSeconds, soakSeconds, ...(ends.length > 0 && { checkAt: Math.min(...ends) }) };
}
