import type { SiteOutcome } from "../../shared/documents/rollout.ts";
import type { LabelSelector } from "../../shared/documents/schema-types.ts";
import type { PlannedWave } from "../common/waves/plan.ts";
import type { Phase, Run } from "./run.ts";
import { runNumber } from "./run-id.ts";
import type { SiteCounts } from "./sites/site-counts.ts";

/** Of each rollout. Most sites go back to the run before the last one, if that one is stopped. */
const LIVE_RUNS = 2;

export type OutcomeCounts = Partial<Record<SiteOutcome, number>>;

/**
 * The summary of a run that will never change again. Its size does not depend on the fleet: plan
 * and sites are only in the store.
 */
export interface ArchivedRun extends Omit<Run, "spec" | "plan" | "sites" | "given" | "ran" | "requests"> {
  /** `sites` of its file. Hubs before 0.5.0 did not keep it. */
  selector?: LabelSelector;
  phase: Extract<Phase, { kind: "aborted" | "superseded" }>;
  waves: readonly (Omit<PlannedWave, "sites"> & { counts: OutcomeCounts })[];
}

export type AnyRun = Run | ArchivedRun;

/** Summaries of the runs that need not stay in memory. `runs`: oldest first. */
export function runsToArchive(runs: readonly Run[], counts: ReadonlyMap<string, SiteCounts>): ArchivedRun[] {
  const old = [...Map.groupBy(runs, ({ rollout }) => rollout).values()].flatMap((all) => all.slice(0, -LIVE_RUNS));
  // Only bundles with a run in memory are reconciled.
  const isLastOfBundle = (run: Run) => runs.findLast(({ target }) => target.bundle === run.target.bundle) === run;
  return old.flatMap((run) =>
    isLastOfBundle(run) || isSendingBack(run, runs, counts.get(run.id)) ? [] : (summarize(run) ?? []),
  );
}

/** A site may have a reverted version without a report, until a later run has reached all sites. */
function isSendingBack(run: Run, runs: readonly Run[], counts: SiteCounts | undefined): boolean {
  if (run.revert === undefined || counts === undefined) return run.revert !== undefined;
  const isOwed = counts.ofRoles(["back", "stays"]) > counts.count(null, ["reverted"], ["back"]);
  const isLater = ({ id, rollout }: Run) => rollout === run.rollout && runNumber(id) > runNumber(run.id);
  return isOwed || !runs.some((other) => isLater(other) && other.stage.kind === "completed");
}

function summarize(run: Run): ArchivedRun | null {
  const { spec, plan: _plan, given: _given, ran: _ran, requests: _requests, sites: _sites, phase, ...kept } = run;
  if (phase.kind !== "aborted" && phase.kind !== "superseded") return null;
  return { ...kept, phase, selector: spec.sites, waves: countedWaves(run) };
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

/** By their start. The runs of one rollout keep their order, also if the clock went back. */
export function oldestFirst(runs: readonly AnyRun[]): AnyRun[] {
  const latest = new Map<string, number>();
  // A run whose rollback goes on is archived after newer ones.
  const numbered = runs.toSorted((a, b) => runNumber(a.id) - runNumber(b.id));
  const timed = numbered.map((run) => {
    const { rollout, startedAt } = run;
    const at = Math.max(startedAt, latest.get(rollout) ?? startedAt);
    latest.set(rollout, at);
    return { run, at };
  });
  return timed.toSorted((a, b) => a.at - b.at).map(({ run }) => run);
}
