import type { SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import type { LabelSelector } from "../../../shared/contract/documents/schema-types.ts";
import type { PlannedWave } from "../../../shared/waves/plan.ts";
import type { Phase, Run } from "./run.ts";
import { runNumber } from "./run-id.ts";

export type OutcomeCounts = Partial<Record<SiteOutcome, number>>;

/**
 * Summarizes a run that moves no site any more. The summary's size does not depend on the fleet,
 * because the plan and the sites stay in the store. The hub loads the run again if a revert makes
 * its version the stable one, or if a site needs it as a step.
 */
export interface ArchivedRun extends Omit<Run, "spec" | "plan" | "sites"> {
  /** This is `sites` from the rollout file. Hubs before 0.5.0 did not keep it. */
  selector?: LabelSelector;
  phase: Extract<Phase, { kind: "aborted" | "superseded" }>;
  waves: readonly (Omit<PlannedWave, "sites"> & { counts: OutcomeCounts })[];
}

export type AnyRun = Run | ArchivedRun;

export function countedWaves(run: AnyRun): ArchivedRun["waves"] {
  if ("waves" in run) return run.waves;
  const waves = run.plan.waves.map(({ name, soakSeconds, success }) => {
    const counts: OutcomeCounts = {};
    return { name, soakSeconds, success, counts };
  });
  for (const [, { wave, outcome }] of run.sites) {
    const counts = waves[wave]?.counts ?? {};
    counts[outcome] = (counts[outcome] ?? 0) + 1;
  }
  return waves;
}

/**
 * Sorts runs by their start. The runs of one rollout keep their order even if the clock went back.
 */
export function oldestFirst(runs: readonly AnyRun[]): AnyRun[] {
  const latest = new Map<string, number>();
  // The input may be out of order: a run that is still rolling back is archived after newer runs.
  const numbered = runs.toSorted((a, b) => runNumber(a.id) - runNumber(b.id));
  const timed = numbered.map((run) => {
    const { rollout, startedAt } = run;
    const at = Math.max(startedAt, latest.get(rollout) ?? startedAt);
    latest.set(rollout, at);
    return { run, at };
  });
  return timed.toSorted((a, b) => a.at - b.at).map(({ run }) => run);
}

/** A revert after an abort is a new stop. */
export function stopId({ id, renamed, revert }: Pick<AnyRun, "id" | "renamed" | "revert">): string {
  return `${renamed?.stoppedAs ?? id} ${revert === undefined ? "abort" : "revert"}`;
}
