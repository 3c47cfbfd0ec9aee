import type { SiteOutcome } from "../../shared/documents/rollout.ts";
import type { PlannedWave } from "../common/waves/plan.ts";
import { isRollback } from "./phase.ts";
import type { Phase, Run } from "./run.ts";
import { runNumber } from "./run-id.ts";

/** Of each rollout. Most sites go back to the run before the last one, if that one is stopped. */
const LIVE_RUNS = 2;

export type OutcomeCounts = Partial<Record<SiteOutcome, number>>;

/**
 * The summary of a run that will never change again. Its size does not depend on the fleet: plan
 * and sites are only in the store. `known` has only the targets to which sites went back.
 */
export interface ArchivedRun extends Omit<Run, "spec" | "plan" | "sites" | "given" | "ran"> {
  phase: Extract<Phase, { kind: "aborted" | "superseded" }>;
  waves: readonly (Omit<PlannedWave, "sites"> & { counts: OutcomeCounts })[];
}

export type AnyRun = Run | ArchivedRun;
export type RunLookup = Pick<ReadonlyMap<string, AnyRun>, "get">;

export function runLookup(runs: ReadonlyMap<string, Run>, archive: ReadonlyMap<string, ArchivedRun>): RunLookup {
  return { get: (id) => runs.get(id) ?? archive.get(id) };
}

/** Summaries of the runs that need not stay in memory. `runs`: oldest first. */
export function runsToArchive(runs: Iterable<Run>): ArchivedRun[] {
  const byRollout = [...Map.groupBy(runs, ({ rollout }) => rollout).values()];
  return byRollout.flatMap((all) => all.slice(0, -LIVE_RUNS)).flatMap((run) => summarize(run) ?? []);
}

function summarize(run: Run): ArchivedRun | null {
  const { spec: _spec, plan: _plan, given: _given, ran: _ran, sites, known = [], phase, ...kept } = run;
  if (phase.kind !== "aborted" && phase.kind !== "superseded") return null;
  if (isRollback(run)) return null;
  const used = new Set([...sites].map(([, { returnTo }]) => returnTo));
  return { ...kept, phase, known: known.filter((_, index) => used.has(index)), waves: countedWaves(run) };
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
