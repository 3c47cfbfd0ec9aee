import type { RevertView } from "../../../shared/contract/api/fleet.ts";
import type { FinishedJob } from "../../../shared/contract/api/run-status.ts";
import { isReportOf, type ReportItem } from "../../../shared/contract/messages/report.ts";
import { finishedJobsAt } from "../../../shared/waves/finished-jobs.ts";
import type { ExcludedSite } from "../../../shared/waves/plan.ts";
import type { Fleet, FleetMember } from "../../fleet/site.ts";
import { desiredVersion } from "../desired/desired-version.ts";
import { asServedByDrive } from "../desired/drive-outcome.ts";
import { compareRunning } from "../desired/membership.ts";
import { offeredVersion } from "../desired/offered-version.ts";
import { type Destination, type RollbackPlan, restoresOlderValues } from "../desired/revert-destination.ts";
import { type BundleFacts, bundleFacts } from "../facts/bundle-facts.ts";
import { isVisited, siteState } from "../facts/evidence.ts";
import type { AnyRun } from "../model/archived-run.ts";
import { isAboutRecords, isRollbackRun, jobsOfRollbackRun } from "../model/purpose.ts";
import type { Revert, Run } from "../model/run.ts";
import { reasonOf } from "../status/reasons.ts";
import { keptVersions } from "./kept-versions.ts";
import {
  type NeededObject,
  neededObjects,
  type OrphanedObject,
  orphanedObjects,
  type VersionObjects,
} from "./orphaned-objects.ts";
import { cannotUndoRecreate } from "./recreated-objects.ts";

/** Describes what a revert would do, for the people who decide about it. */
export interface RollbackPreview {
  /** Counts the sites that would roll back. */
  sites: number;
  /** Counts these sites by the version to which they would return, with the most sites first. */
  to?: { version: string; sites: number }[];
  /**
   * Counts further sites that have already rolled back, for example on their own after a failure.
   */
  alreadyBack?: number;
  /** Says at how many of the `sites` a phase with `noReturn` has migrated the data. */
  migrated?: number;
  /** Says how many of the `sites` would lose newer values of their site records. */
  olderValues?: number;
  /** Says at how many of the `sites` the rollback fails if an object was recreated there. */
  mayFail?: number;
  kept?: RevertView["kept"];
  /** Lists the objects that have moved here from another bundle, and that sites would delete. */
  deletes?: readonly OrphanedObject[];
  needed?: readonly NeededObject[];
  /** Lists the sites that took the version and cannot roll back. */
  left: readonly ExcludedSite[];
  /** Lists the Jobs that ran, because a rollback does not undo them. */
  jobs: readonly FinishedJob[];
}

type Scope = Pick<Revert, "because" | "covers" | "isLocal" | "keepsValuesSince">;

/**
 * If a run only brought newer site records, a person's revert takes back only those records. The
 * revert of an earlier run does not take back the values that later runs have brought.
 */
export function scopeOfPerson(run: Run, because: Revert["because"]): Scope {
  if (isAboutRecords(run)) return { because, covers: "changed" };
  return { because, covers: "rollout", ...(run.superseded && { keepsValuesSince: run.superseded.at }) };
}

/**
 * Marks the run's version as reverted. If the run is the last of its rollout, it then shows the
 * rollback, even if it was aborted before.
 */
export function withRevert(run: Run, scope: Scope, facts: BundleFacts, fleet: Fleet): Run {
  const { jobs } = preview(run, scope, facts, fleet.values());
  return reverted(run, scope, jobs, facts);
}

function reverted(run: Run, scope: Scope, jobs: Revert["jobs"], { hub, now }: BundleFacts): Run {
  const { abort: _, ...revived } = run;
  const { revert: earlier } = run;
  const isTakenFurther = earlier?.because.kind === "person" && scope.because.kind === "person";
  const first = isTakenFurther && { because: earlier.because, firstAt: earlier.firstAt ?? earlier.at };
  const keepsValuesSince = scope.keepsValuesSince ?? run.revert?.keepsValuesSince;
  return {
    ...(run.superseded === undefined ? revived : run),
    // Sites that the run has just started must take no slot from the sites that roll back.
    ...(run.revert === undefined && { slotsTakenAt: [] }),
    revert: {
      ...scope,
      ...first,
      ...(keepsValuesSince !== undefined && { keepsValuesSince }),
      jobs,
      at: now,
      term: hub.term,
    },
  };
}

/**
 * Previews what a person's revert of the run would do at these sites. For a rollback run,
 * the preview shows what that run itself does.
 */
export function rollbackPreview(
  run: Run,
  facts: BundleFacts,
  members: Iterable<FleetMember>,
  versions: readonly VersionObjects[] = [],
): RollbackPreview {
  const all = [...members];
  if (!isRollbackRun(run)) {
    const result = preview(
      run,
      scopeOfPerson(run, reasonOf({ kind: "person", who: "", reason: "" })),
      facts,
      all,
      versions,
    );
    const movesNobody =
      run.revert === undefined && result.sites === 0 && result.alreadyBack === undefined && !isAboutRecords(run);
    const kept = movesNobody ? keptVersions(run, facts, all) : [];
    return kept.length === 0 ? result : { ...result, kept };
  }
  const ids = new Set(all.map(({ id }) => id));
  const sites = [...run.sites].filter(([site]) => ids.has(site)).length;
  const withRules = versions.filter((each) => each.bundle === facts.bundle && each.recreate !== undefined);
  const mayFail = all.filter(
    (member) =>
      run.sites.has(member.id) &&
      compareRunning(siteState(member, facts.bundle), run.target, facts) > 0 &&
      cannotUndoRecreate(facts.bundle, { member, to: run.target.digest }, withRules),
  ).length;
  const left = run.plan.left.filter(({ site }) => ids.has(site));
  return { sites, ...(mayFail > 0 && { mayFail }), left, jobs: jobsOfRollbackRun(run) };
}

/**
 * The preview calls `desiredVersion` with the revert added to the facts, so it cannot differ from
 * the real revert.
 */
function preview(
  run: Run,
  scope: Scope,
  before: BundleFacts,
  members: Iterable<FleetMember>,
  versions: readonly VersionObjects[] = [],
): RollbackPreview {
  const { bundle, hub, now } = before;
  const runs = [...before.runs.values()].map((each) =>
    each.run.id === run.id ? reverted(run, scope, [], before) : each.run,
  );
  return summarizeRollbacks(bundleFacts(bundle, runs, hub, now), members, ({ id }) => id === run.id, versions);
}

/** For a site that is served by USB drive, this is the rollback on its next drive. */
export function plannedRollback(member: FleetMember, facts: BundleFacts): RollbackPlan | null {
  const site = siteState(member, facts.bundle);
  const { rollbackPlan } = isVisited(site)
    ? offeredVersion(asServedByDrive(member, facts), facts, "drive")
    : desiredVersion(site, facts, () => true);
  return rollbackPlan;
}

/** Counts what the reverts of the wanted runs do at these sites. */
export function summarizeRollbacks(
  facts: BundleFacts,
  members: Iterable<FleetMember>,
  isWanted: (run: AnyRun) => boolean,
  versions: readonly VersionObjects[],
): RollbackPreview {
  const { bundle } = facts;
  const covered: FleetMember[] = [];
  const rollbacks: { member: FleetMember; to: string }[] = [];
  const left: ExcludedSite[] = [];
  const destinations: string[] = [];
  let [migrated, olderValues, alreadyBack] = [0, 0, 0];
  for (const member of members) {
    const [site, rollback] = [siteState(member, bundle), plannedRollback(member, facts)];
    if (rollback === null || !isWanted(rollback.run)) continue;
    if (rollback.kind === "stays") {
      left.push({ site: member.id, code: rollback.code, why: rollback.why });
      continue;
    }
    covered.push(member);
    rollbacks.push({ member, to: rollback.target.digest });
    if (rollback.isMigrated) migrated += 1;
    if (restoresOlderValues(rollback.record, site)) olderValues += 1;
    if (hasRolledBack(site.item, rollback)) alreadyBack += 1;
    else destinations.push(rollback.target.version);
  }
  const deletes = versions.length === 0 ? [] : orphanedObjects(bundle, rollbacks, versions);
  const needed = versions.length === 0 ? [] : neededObjects(bundle, rollbacks, versions);
  const withRules = versions.filter((each) => each.bundle === bundle && each.recreate !== undefined);
  const mayFail = rollbacks.filter((rollback) => cannotUndoRecreate(bundle, rollback, withRules)).length;
  const to = Array.from(Map.groupBy(destinations, String), ([version, same]) => ({ version, sites: same.length }));
  return {
    sites: destinations.length,
    ...(to.length > 0 && { to: to.toSorted((a, b) => b.sites - a.sites) }),
    ...(alreadyBack > 0 && { alreadyBack }),
    ...(deletes.length > 0 && { deletes }),
    ...(needed.length > 0 && { needed }),
    ...(migrated > 0 && { migrated }),
    ...(olderValues > 0 && { olderValues }),
    ...(mayFail > 0 && { mayFail }),
    left,
    jobs: finishedJobsAt(covered, bundle),
  };
}

/**
 * A site that has accepted the version but not started it has not rolled back, because the hub
 * still has to withdraw the version.
 */
function hasRolledBack(item: ReportItem | undefined, { target, record }: Destination): boolean {
  return item?.state === "reverted" && isReportOf(item, { ...target, record });
}
