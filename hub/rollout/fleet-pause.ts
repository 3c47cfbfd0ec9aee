import { equalJson } from "../../shared/documents/canonical-json.ts";
import type { Run, RunInput } from "./run.ts";

/**
 * The pause of the fleet holds for each run, whatever else happens to it, until a person lifts it.
 */

const CONTINUES: ReadonlySet<RunInput["kind"]> = new Set(["resume", "promote", "retry"]);

/**
 * `pause`: undefined while the fleet is not paused. `byPeople` and `others`: the inputs of the same
 * step, after which these come.
 */
export function fleetPauseInputs(
  run: Run,
  pause: { who: string; reason: string } | undefined,
  byPeople: readonly RunInput[],
  others: readonly RunInput[],
): RunInput[] {
  if (pause === undefined) return run.fleetPause === undefined ? [] : [{ kind: "fleetPause", pause }];
  const { who, reason } = pause;
  const wasLifted = equalJson(run.fleetPause, { who, reason, isLifted: true });
  const isLifted = wasLifted || byPeople.some(({ kind }) => CONTINUES.has(kind));
  const next = { who, reason, ...(isLifted && { isLifted }) };
  return equalJson(run.fleetPause, next) && others.length === 0 ? [] : [{ kind: "fleetPause", pause: next }];
}

/** Those that hold this run. An emergency passes a freeze: it waits for its approvals anyway. */
export function pausesOf<P extends { isFreeze?: true }>(
  { spec }: Pick<Run, "spec">,
  pauses: readonly P[],
): readonly P[] {
  return spec.lane === "emergency" ? pauses.filter(({ isFreeze }) => isFreeze !== true) : pauses;
}

/** Such a run gives a site nothing but its own previous version, also if the run is completed. */
export function isPausedWithFleet({ fleetPause }: Pick<Run, "fleetPause">): boolean {
  return fleetPause !== undefined && fleetPause.isLifted !== true;
}
