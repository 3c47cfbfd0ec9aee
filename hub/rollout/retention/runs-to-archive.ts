import type { SiteCounts } from "../facts/site-counts.ts";
import { type ArchivedRun, countedWaves } from "../model/archived-run.ts";
import { keepsVersions, type RollbackRun } from "../model/purpose.ts";
import { type Run, servesOnlyLateSites } from "../model/run.ts";
import { runNumber } from "../model/run-id.ts";

/**
 * This many runs of each rollout stay in memory. If the last run is stopped, most sites roll back
 * to the run before it.
 */
const LIVE_RUNS = 2;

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
    purpose: purpose.kind === "return" ? { ...withoutSites(purpose), jobs: [] } : purpose,
    slotsTakenAt: [],
    requests: [],
    takeovers: [],
    phase,
    selector: spec.sites,
    waves: countedWaves(run),
  };
}

function withoutSites({ withNewValues: _sites, ...purpose }: RollbackRun): RollbackRun {
  return purpose;
}
