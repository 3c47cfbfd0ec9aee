import type { FinishedJob } from "../common/contract/run-status.ts";
import { finishedJobsAt } from "../common/waves/finished-jobs.ts";
import type { ExcludedSite } from "../common/waves/plan.ts";
import { versionKey } from "../fleet/commits.ts";
import type { Fleet, FleetMember } from "../fleet/site.ts";
import { isAutomatic, rollbackOf } from "./phase.ts";
import type { Phase, Rollback, Run } from "./run.ts";
import { runNumber } from "./run-id.ts";
import { itemOf } from "./sites/evidence.ts";
import type { SiteCounts } from "./sites/site-counts.ts";
import { type RollbackScope, returnOf, returnTargets, revertedKeys, runsRevertedVersion } from "./sites/site-return.ts";

/** The steps of the run then decide for each site where it goes (`withReturn`). */
export function startRollback(run: Run, fleet: Fleet, scope: RollbackScope, now: number): Run {
  const { jobs } = rollbackPlan(run, fleet, scope);
  const keepsVersion = run.repeats === "records" || (run.repeats === "sites" && isAutomatic(scope));
  const takesBack = scope.wave === null && !keepsVersion;
  return { ...run, takesBack, phase: { kind: "reverting", ...scope, jobs, since: now } };
}

/** What a rollback would do now. */
export interface RollbackPlan {
  /** Sites that go back. */
  sites: number;
  /** Of these: sites where a phase with `noReturn` has migrated the data. */
  migrated?: number;
  /** Sites that took the version and cannot go back. */
  left: readonly ExcludedSite[];
  /** Jobs that ran, and are not undone. */
  jobs: readonly FinishedJob[];
}

export function rollbackPlan(run: Run, fleet: Fleet, scope: RollbackScope): RollbackPlan {
  const unselected = [...fleet.values()].filter((member) => isUnselected(run, scope, member));
  const members = [...[...run.sites].flatMap(([site]) => fleet.get(site) ?? []), ...unselected];
  const back: FleetMember[] = [];
  const left: ExcludedSite[] = [];
  let migrated = 0;
  for (const member of members) {
    const found = returnOf(run, scope, run.sites.get(member.id) ?? { wave: 0 }, member);
    if (found?.kind === "stays") left.push({ site: member.id, code: found.code, why: found.why });
    if (found?.kind !== "back") continue;
    back.push(member);
    if (found.isMigrated) migrated += 1;
  }
  const jobs = finishedJobsAt(back, run.target.bundle);
  return { sites: back.length, ...(migrated > 0 && { migrated }), left, jobs };
}

/** An earlier run of the rollout gave the site this version, and the file no longer selects it. */
export function isUnselected(run: Run, scope: RollbackScope, member: FleetMember): boolean {
  if (scope.wave !== null || run.sites.has(member.id) || member.barred !== undefined) return false;
  const wasAssigned = Object.hasOwn(member.assigned, run.target.bundle);
  return wasAssigned && runsRevertedVersion(run, member) && returnOf(run, scope, { wave: 0 }, member) !== null;
}

/**
 * Index in `returnTargets` of what most sites run after the rollback; null if they run none of
 * these. The sites that went back do not decide alone: canaries may have been ahead of the fleet.
 */
export function mostCommonTarget(run: Run, fleet: Fleet): number | null {
  const avoided = new Set([
    ...(run.takenBack ?? []),
    ...(run.aborted ?? []),
    ...(run.repeats === "records" ? [] : [versionKey(run.target)]),
  ]);
  const keys = returnTargets(run).map(versionKey);
  const counts = keys.map(() => 0);
  for (const [site, { returnTo }] of run.sites) {
    const member = fleet.get(site);
    const item = member && itemOf(member.site, run.target.bundle);
    const index = returnTo ?? (item === undefined ? -1 : keys.indexOf(versionKey(item)));
    if (index !== -1 && !avoided.has(keys[index] ?? "")) counts[index] = (counts[index] ?? 0) + 1;
  }
  const most = Math.max(0, ...counts);
  return most === 0 ? null : counts.lastIndexOf(most);
}

/**
 * The phase of a run that `next` supersedes. Its rollback goes on, because the wave of a site may
 * be days away. So does a return by commit. Both end where `next` asks for their version again.
 */
export function supersededPhase(run: Run, next: Pick<Run, "id" | "target" | "back">, now: number): Phase {
  const { by, at } = run.phase.kind === "superseded" ? run.phase : { by: next.id, at: now };
  const isAskedAgain = [versionKey(run.target), ...revertedKeys(run)].includes(versionKey(next.target));
  const rollback = isAskedAgain ? null : lastingRollback(run, next);
  return { kind: "superseded", by, at, ...(rollback && { rollback }) };
}

function lastingRollback({ phase, back, target }: Run, next: Pick<Run, "back">): Rollback | null {
  const rollback = rollbackOf({ phase: phase.kind === "paused" ? (phase.resume.to ?? phase) : phase });
  if (rollback !== null) return { wave: rollback.wave, because: rollback.because, jobs: rollback.jobs };
  if (!back || next.back || (phase.kind !== "rolling" && phase.kind !== "completed")) return null;
  return { wave: null, because: { kind: "file", words: `the file went back to ${target.version}` }, jobs: [] };
}

/**
 * The superseded run without its rollback, once no site has its version. A site may have it without
 * a report, so a later run must have completed: that one reaches such a site.
 */
export function withoutFinishedRollback(run: Run, counts: SiteCounts | null, runs: Iterable<Run>): Run {
  const { phase } = run;
  if (phase.kind !== "superseded" || phase.rollback === undefined || counts === null) return run;
  const back = counts.count(null, ["reverted", "ineligible"], ["back"]);
  if (counts.ofRoles(["back", "stays"]) > back) return run;
  const isFollowed = [...runs].some(
    ({ id, rollout, milestones }) =>
      rollout === run.rollout && runNumber(id) > runNumber(run.id) && milestones?.completed !== undefined,
  );
  return isFollowed ? { ...run, phase: { kind: "superseded", by: phase.by, at: phase.at } } : run;
}
