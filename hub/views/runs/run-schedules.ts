import type { Forecast } from "../../../shared/contract/api/forecast.ts";
import { precedingOf } from "../../rollout/facts/blockers.ts";
import { isFinal } from "../../rollout/model/run.ts";
import type { RunSnapshot, Snapshot } from "../snapshot.ts";
import { runForecast } from "./run-forecast.ts";

export interface Schedule extends Forecast {
  /** Says when the first site of each wave can start, as far as that is known. */
  waves: { name: string; sites: number; at: number }[];
}

/**
 * Returns a function that forecasts a run with all its waves, including its wait for the rollouts
 * in `after`. It gives null for a run that has no forecast.
 */
export function runSchedules(snapshot: Snapshot): (seen: RunSnapshot) => Schedule | null {
  const fleet = { ...snapshot, members: new Map(snapshot.members.map((member) => [member.id, member])) };
  const known = new Map<RunSnapshot, Schedule | null>();
  const scheduleOf = (seen: RunSnapshot): Schedule | null => {
    if (known.has(seen)) return known.get(seen) ?? null;
    // Rollout files may wait for each other in a circle.
    known.set(seen, null);
    const expected = snapshot.runs.flatMap((other) => {
      const { rollout, target } = other.run;
      const isAwaited =
        !isFinal(other.run) && target.digest === seen.run.target.digest && precedingOf(seen.run).includes(rollout);
      const end = isAwaited ? scheduleOf(other)?.end : null;
      return end == null ? [] : { rollout, at: Date.parse(end), isExpected: true as const };
    });
    const waves: Schedule["waves"] = [];
    const forecast = runForecast(seen, fleet, {
      expected,
      onWave: ({ name, sites }, at) => waves.push({ name, sites: sites.length, at }),
    });
    const schedule = forecast && { ...forecast, waves };
    known.set(seen, schedule);
    return schedule;
  };
  return scheduleOf;
}
