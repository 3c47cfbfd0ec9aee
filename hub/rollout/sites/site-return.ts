import { shortenDigest } from "../../../shared/documents/schema-types.ts";
import type { BlockReason } from "../../../shared/messages/blocked.ts";
import type { ReportItem } from "../../../shared/messages/report.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { ineligibleReason } from "../../common/waves/eligibility.ts";
import type { ExcludedSite, Target } from "../../common/waves/plan.ts";
import { obstacleOf } from "../../fleet/blocked.ts";
import { commitsOf, isUpToDate, versionKey } from "../../fleet/commits.ts";
import type { Commit, FleetMember } from "../../fleet/site.ts";
import { isAutomatic } from "../phase.ts";
import type { Rollback, Run } from "../run.ts";
import { rolloutOf, runNumber } from "../run-id.ts";
import { hasAcknowledged, itemOf } from "./evidence.ts";
import { pendingProgress, type SiteProgress } from "./site-progress.ts";

/** Where a rollback sends one site. It is decided again with each report of the site. */

export type RollbackScope = Pick<Rollback, "wave" | "because">;

/** For what a person's revert would do. */
export const BY_PERSON: RollbackScope = { wave: null, because: { kind: "person", who: "", reason: "" } };

export type SiteReturn =
  /** `returnTo`: index into `returnTargets`. */
  | { kind: "back"; returnTo: number; record: number; isMigrated: boolean }
  | ({ kind: "stays" } & Omit<ExcludedSite, "site">);

/** A site may also return to the target of the run: with an older record, or in a return. */
export function returnTargets({ known = [], target }: Pick<Run, "known" | "target">): Target[] {
  return [...known, target];
}

/** Returns `before` itself if nothing changes. */
export function withReturn(
  run: Run,
  rollback: RollbackScope,
  before: SiteProgress,
  member: FleetMember,
  now: number,
): SiteProgress {
  const found = returnOf(run, rollback, before, member);
  const reset = pendingProgress(before.wave, now);
  if (found === null) return before.returnTo === null || isOvertaken(before) ? reset : before;
  if (found.kind === "stays") {
    const { code, why } = found;
    return before.why === why ? before : { ...reset, outcome: "ineligible", code, returnTo: null, why };
  }
  const { returnTo, record } = found;
  // Hubs before 0.4.0 stored no record. Their assignment stays if it has the right version.
  const isSame = before.returnTo === returnTo && (before.record ?? record) === record;
  return isSame ? before : { ...reset, returnTo, record };
}

/** A newer run has the site, which no longer needs to go back. */
function isOvertaken({ returnTo, outcome }: SiteProgress): boolean {
  return returnTo !== undefined && outcome === "ahead";
}

/** Null where the site has nothing that the rollback takes back. */
export function returnOf(
  run: Run,
  rollback: RollbackScope,
  before: Pick<SiteProgress, "wave" | "record" | "why">,
  member: FleetMember,
): SiteReturn | null {
  const item = itemOf(member.site, run.target.bundle);
  if (item === undefined || (rollback.wave !== null && before.wave !== rollback.wave)) return null;
  const keepsVersion = run.repeats === "records" || isAutomatic(rollback);
  const had = keepsVersion ? ownValue(run.plan.had, member.id) : undefined;
  if (had !== undefined) return returnToRecord(run, member, item, had, before);
  if (run.repeats === "sites" && isAutomatic(rollback) && hasLaterAssignment(run, member)) return null;
  const runsIt = runsRevertedVersion(run, member);
  if (!runsIt && !hasAccepted(run, member, item)) return null;
  const found = returnToVersion(run, rollback, member, item, before);
  // A site that has not begun needs no way back.
  return runsIt || found.kind === "back" ? found : null;
}

/** The version has passed all waves before, so a later run may give it to further sites. */
function hasLaterAssignment({ id, rollout, target }: Run, { assigned }: FleetMember): boolean {
  const { run = id, isReturn } = ownValue(assigned, target.bundle) ?? {};
  return isReturn === true && rolloutOf(run) === rollout && runNumber(run) > runNumber(id);
}

/** The site has the version that the run takes back, and not from another rollout. */
export function runsRevertedVersion(run: Run, member: FleetMember): boolean {
  const { bundle } = run.target;
  const [item, assigned] = [itemOf(member.site, bundle), ownValue(member.assigned, bundle)];
  if (item === undefined || !revertedKeys(run).includes(versionKey(item))) return false;
  if (assigned === undefined || rolloutOf(assigned.run) === run.rollout) return true;
  return assigned.repeatsReport === true && versionKey(assigned) !== versionKey(item);
}

/** A return by commit takes back the versions that the file had before. */
export function revertedKeys({ back, takenBack = [], target }: Run): readonly string[] {
  return back ? takenBack : [versionKey(target)];
}

/** The site may still begin the target, or waits for it on a version that was taken back before. */
function hasAccepted(run: Run, member: FleetMember, item: ReportItem): boolean {
  const assigned = ownValue(member.assigned, run.target.bundle);
  if (run.back || assigned?.run !== run.id || versionKey(assigned) !== versionKey(run.target)) return false;
  return hasAcknowledged(member.site, assigned) || (run.takenBack ?? []).includes(versionKey(item));
}

/** For a site that had the target before this run: only its record may have changed. */
function returnToRecord(
  run: Run,
  member: FleetMember,
  item: ReportItem,
  record: number,
  before: Pick<SiteProgress, "why">,
): SiteReturn | null {
  const assigned = ownValue(member.assigned, run.target.bundle);
  if (assigned === undefined || assigned.alone === true || !runsRevertedVersion(run, member)) return null;
  const mayChange = assigned.run === run.id && assigned.record !== record && hasAcknowledged(member.site, assigned);
  if (item.record === record && !mayChange) return null;
  if (isBelowRecordFloor(member, item, record)) {
    return { kind: "stays", code: "floor", why: "a rotation of secrets forbids the return to its older values" };
  }
  // The refusal is gone with the assignment that the site refused.
  if (before.why !== undefined || refusesRecord(run, member)) {
    return { kind: "stays", code: "floor", why: `it does not accept its older site record ${record} any more` };
  }
  return { kind: "back", returnTo: run.known?.length ?? 0, record, isMigrated: false };
}

function returnToVersion(
  run: Run,
  rollback: RollbackScope,
  member: FleetMember,
  item: ReportItem,
  before: Pick<SiteProgress, "record">,
): SiteReturn {
  const { bundle } = run.target;
  const commits = commitsOf(member.site, bundle);
  if (!isUpToDate(commits, item)) {
    return unknown("the hub has no report of what it had committed before; it goes back when its update has ended");
  }
  const avoided = new Set([...revertedKeys(run), ...(run.takenBack ?? [])]);
  const index = commits.findLastIndex((commit) => !avoided.has(versionKey(commit)));
  const commit = commits[index];
  if (commit === undefined) {
    const ranOthers = commits.some((each) => versionKey(each) !== versionKey(run.target));
    return unknown(ranOthers ? "each version that it ran before was taken back" : `it did not run ${bundle} before`);
  }
  const targets = returnTargets(run);
  const returnTo = targets.findIndex((each) => versionKey(each) === versionKey(commit));
  const target = targets[returnTo];
  if (target === undefined) {
    return unknown(`no run of this hub assigned what it ran before (digest ${commit.digest.slice(0, 8)})`);
  }
  // It returns with the site record that it had then, which was in the scope.
  const { scope: _, ...anywhere } = target;
  const refusal = ineligibleReason(member, anywhere);
  // A site may always return to what it has committed, unless it has completed an irreversible
  // phase.
  const isCommitted = index === commits.length - 1 && item.flags?.includes("no-return") !== true;
  if (refusal !== null && !(refusal.code === "floor" && isCommitted)) return { kind: "stays", ...refusal };
  const migration = migrationSince(commit, commits.slice(index + 1), targets);
  if (migration !== undefined && isAutomatic(rollback)) {
    const why = `${migration.version} has completed an irreversible phase there; only a person's revert takes it back`;
    return { kind: "stays", code: "floor", why };
  }
  // A site keeps the records of its last two commits.
  const { record = member.record } = commits.slice(-2).some((kept) => kept.record === commit.record) ? commit : {};
  const needsNewest =
    before.record === member.record || refusesRecord(run, member) || isBelowRecordFloor(member, item, record);
  return { kind: "back", returnTo, record: needsNewest ? member.record : record, isMigrated: migration !== undefined };
}

function migrationSince(commit: Commit, later: readonly Commit[], targets: readonly Target[]): Target | undefined {
  const digests = new Set(later.map(({ digest }) => digest).filter((digest) => digest !== commit.digest));
  return targets.find(({ digest, noReturn }) => noReturn === true && digests.has(shortenDigest(digest)));
}

function isBelowRecordFloor({ recordFloors }: FleetMember, item: ReportItem, record: number): boolean {
  const floor = ownValue(recordFloors, item.bundle) ?? 0;
  return item.record >= floor && record < floor;
}

const RECORD_REFUSALS: ReadonlySet<BlockReason> = new Set(["record", "below-floor"]);

/** The site got its return with an older record, and no longer has that or may not use it. */
function refusesRecord({ id, target }: Run, member: FleetMember): boolean {
  const assigned = ownValue(member.assigned, target.bundle);
  if (assigned?.run !== id || assigned.isReturn !== true || assigned.record === member.record) return false;
  const obstacle = obstacleOf(member.site, target.bundle, assigned);
  return obstacle !== null && RECORD_REFUSALS.has(obstacle.reason);
}

function unknown(why: string): SiteReturn {
  return { kind: "stays", code: "not-found", why };
}
