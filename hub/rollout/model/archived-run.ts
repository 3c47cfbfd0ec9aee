import type { SiteOutcome } from "../../../shared/documents/rollout.ts";
import type { LabelSelector } from "../../../shared/documents/schema-types.ts";
import type { PlannedWave } from "../../common/waves/plan.ts";
import type { SiteCounts } from "../progress/site-counts.ts";
import { keepsVersions } from "./purpose.ts";
import { type Phase, type Run, servesOnlyLateSites } from "./run.ts";
import { runNumber } from "./run-id.ts";

/**
 * This many runs of each rollout stay in memory. If the last run is stopped, most sites roll back
 * to the run before it.
 */
const LIVE_RUNS = 2;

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

/**
 * Returns summaries of the runs that need not stay in memory. `runs` must be sorted oldest first.
 */
export function runsToArchive(runs: readonly Run[], counts: ReadonlyMap<string, SiteCounts>): ArchivedRun[] {
  const old = [...Map.groupBy(runs, ({ rollout }) => rollout).values()].flatMap((all) => all.slice(0, -LIVE_RUNS));
  // The last run of a bundle stays, because only bundles with a run in memory are reconciled.
  const isLastOfBundle = (run: Run) => runs.findLast(({ target }) => target.bundle === run.target.bundle) === run;
  const isOfFile = (run: Run) => runs.findLast((each) => each.rollout === run.rollout && !keepsVersions(each)) === run;
  return old.flatMap((run) =>
    servesOnlyLateSites(run) || isOfFile(run) || isLastOfBundle(run) || mayStillRollBack(run, runs, counts.get(run.id))
      ? []
      : (summarize(run) ?? []),
  );
}

/**
 * A reverted run stays in memory until a later run has reached all sites, because a site may have
 * the reverted version without having reported it.
 */
function mayStillRollBack(run: Run, runs: readonly Run[], counts: SiteCounts | undefined): boolean {
  if (run.revert === undefined || counts === undefined) return run.revert !== undefined;
  const isOwed = counts.ofRoles(["rollback", "stays"]) > counts.count(null, ["reverted"], ["rollback"]);
  const isLater = ({ id, rollout }: Run) => rollout === run.rollout && runNumber(id) > runNumber(run.id);
  return isOwed || !runs.some((other) => isLater(other) && !keepsVersions(other) && other.stage.kind === "completed");
}

function summarize(run: Run): ArchivedRun | null {
  const { spec, plan: _plan, sites: _sites, phase, purpose, ...kept } = run;
  if (phase.kind !== "aborted" && phase.kind !== "superseded") return null;
  return {
    ...kept,
    purpose: purpose.kind === "return" ? { ...purpose, jobs: [] } : purpose,
    slotsTakenAt: [],
    requests: [],
    takeovers: [],
    phase,
    selector: spec.sites,
    waves: countedWaves(run),
  };
}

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
