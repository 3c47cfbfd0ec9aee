import type { FleetPauseView, UnfinishedRun } from "../../../shared/contract/api/fleet.ts";
import { isFinal } from "../../rollout/model/run.ts";
import { runSchedules } from "../runs/run-schedules.ts";
import type { Snapshot } from "../snapshot.ts";
import { fleetPauseView } from "./fleet-pause.ts";

/** Lists the runs that cannot complete before a time, or whose end is not known. */
export function runsUnfinishedAt(snapshot: Snapshot, at: number): UnfinishedRun[] {
  const scheduleOf = runSchedules({ ...snapshot, freezes: snapshot.freezes?.filter(({ from }) => from < at) ?? [] });
  return snapshot.runs.flatMap((seen) => {
    const { id, rollout, target, stage, revert, spec } = seen.run;
    // A freeze holds neither a rollback nor an emergency run.
    if (isFinal(seen.run) || stage.kind === "completed" || revert !== undefined || spec.lane === "emergency") return [];
    const end = scheduleOf(seen)?.end ?? null;
    if (end !== null && Date.parse(end) < at && at > snapshot.now) return [];
    return { run: id, rollout, version: target.version, isCertain: end !== null || at <= snapshot.now };
  });
}

/** Works like `fleetPauseView`, and adds to each planned freeze what it would interrupt. */
export function pausesWithPlans(snapshot: Snapshot): FleetPauseView {
  const { paused, freezes = [] } = fleetPauseView(snapshot);
  return {
    paused,
    freezes: freezes.map((freeze) => {
      const unfinished = freeze.hasBegun ? [] : runsUnfinishedAt(snapshot, Date.parse(freeze.from));
      return unfinished.length === 0 ? freeze : { ...freeze, unfinished };
    }),
  };
}
