import { DOWNLOADING, type SiteOutcome } from "../../../shared/documents/rollout.ts";
import { shortenDigest } from "../../../shared/documents/schema-types.ts";
import { isHealthy, isReportOf, isSettled } from "../../../shared/messages/report.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { isAllowedByRecord, isOutOfScope } from "../../common/waves/eligibility.ts";
import type { Target } from "../../common/waves/plan.ts";
import { obstacleOf } from "../../fleet/blocked.ts";
import type { Assigned, FleetMember } from "../../fleet/site.ts";
import { isPausedWithFleet } from "../fleet-pause.ts";
import { isAutomatic, isRollback, rollbackOf } from "../phase.ts";
import type { Run } from "../run.ts";
import { rolloutOf, runNumber } from "../run-id.ts";
import { directionOf } from "./direction.ts";
import { failureOf, hasAcknowledged, holdOfBundle, isDownloading, isFresh, itemOf, refusalCode } from "./evidence.ts";
import { canPrepareOrPaused, preparesFirst, readiness } from "./readiness.ts";
import type { SiteContext, SiteVerdict } from "./site-context.ts";
import { pendingProgress, type SiteProgress } from "./site-progress.ts";
import { revertedKeys, runsRevertedVersion } from "./site-return.ts";
import { isKeptFrom } from "./site-revert.ts";

export const FAILURES: ReadonlySet<SiteOutcome> = new Set(["failed", "reverted", "timedOut"]);
export const UPDATING: ReadonlySet<SiteOutcome> = new Set(["notified", "applying", "verifying"]);
/** The site acknowledged its assignment. */
const ACKNOWLEDGED: ReadonlySet<SiteOutcome> = new Set(["applying", "verifying", "succeeded", "failed", "reverted"]);
const UNASSIGNED: ReadonlySet<SiteOutcome> = new Set([
  "pending",
  "preparing",
  "ready",
  "held",
  "deferred",
  "ahead",
  "skipped",
  "ineligible",
]);

/**
 * Whether the run gives this site assignments. A rollback does so for the sites that it sends back.
 */
export function isAssigning(run: Run, { returnTo }: Pick<SiteProgress, "returnTo">): boolean {
  if (isRollback(run)) return typeof returnTo === "number";
  return run.phase.kind === "rolling" || (run.phase.kind === "completed" && !isPausedWithFleet(run));
}

/**
 * The version that the run wants at a site: its target, or in a rollback what the site ran before.
 */
export function targetFor(run: Run, { returnTo }: Pick<SiteProgress, "returnTo">): Target {
  return (typeof returnTo === "number" ? run.known?.[returnTo] : undefined) ?? run.target;
}

/** Evaluates a site by its reports. Returns `before` itself if nothing changed. */
export function nextProgress(
  before: SiteProgress,
  member: FleetMember | undefined,
  context: SiteContext,
): SiteProgress {
  const { run, now } = context;
  // A superseded run keeps its outcomes, except those of sites that it still sends back.
  if (run.phase.kind === "superseded" && before.returnTo === undefined) {
    const isWithdrawn = before.outcome === "notified" || before.outcome === "offline";
    return isWithdrawn ? pendingProgress(before.wave, now) : before;
  }
  const verdict = evaluate(before, member, context);
  const dueAt = deadlineOf(before, verdict, member, context);
  const isOverdue = dueAt !== null && now >= dueAt;
  const { outcome, code, notReady }: SiteVerdict = isOverdue ? timedOut(member, context) : verdict;
  const isUnassigned = UNASSIGNED.has(outcome) || verdict.isUnassigned === true;
  const assignedAt = isUnassigned ? null : (before.assignedAt ?? now);
  const isSame = outcome === before.outcome && code === before.code && notReady === before.notReady;
  if (isSame && dueAt === before.dueAt && assignedAt === before.assignedAt) return before;
  const { notReady: _, ...rest } = before;
  const since = outcome === before.outcome ? before.since : now;
  return { ...rest, outcome, code, dueAt, assignedAt, since, ...(notReady && { notReady }) };
}

/**
 * This run's assignment of the site, if the hub has stored it as the run wants it now. One that
 * `ended` still counts where the site had begun it: a restored hub ends all that it had assigned.
 */
export function currentAssignment(run: Run, member: FleetMember, progress: SiteProgress): Assigned | undefined {
  const { bundle } = run.target;
  const assigned = ownValue(member.assigned, bundle);
  const { digest, values } = targetFor(run, progress);
  if (assigned?.run !== run.id || assigned.digest !== digest || assigned.values !== values) return undefined;
  // It may lack the newest site record, and the permission to go down.
  const isFromBefore = assigned.repeatsReport === true && assigned.at <= (progress.assignedAt ?? assigned.at);
  if (isFromBefore && isAssigning(run, progress)) return undefined;
  if (progress.record !== undefined && !isCurrentReturn(run, assigned, progress.record)) return undefined;
  if (assigned.ended !== undefined && isAssigning(run, progress) && !hasBegun(member, bundle, assigned)) {
    return undefined;
  }
  return assigned.at >= (progress.retriedAt ?? assigned.at) ? assigned : undefined;
}

function isCurrentReturn(run: Run, { isReturn, back, record, alone }: Assigned, wanted: number): boolean {
  return isReturn === true && (back === true) === returnsFromCommit(run) && (record === wanted || alone === true);
}

/**
 * False where a site must keep the version if it has committed it before its return arrives: it has
 * then migrated its data, and no person has decided that old programs may use that.
 */
export function returnsFromCommit(run: Run): boolean {
  const rollback = rollbackOf(run);
  return !(rollback !== null && isAutomatic(rollback) && run.target.noReturn === true);
}

/** This run has ended, and another one has given the site something since. */
export function isTakenOver(run: Run, member: FleetMember, progress: SiteProgress): boolean {
  if (typeof progress.returnTo === "number") return isReturnReplaced(run, member);
  if (run.phase.kind !== "completed" && !isRollback(run)) return false;
  return progress.assignedAt !== null && assignmentOfOtherRollout(run, member) !== undefined;
}

/** If the newer run withdraws its assignment, the site goes back after all. */
function isReturnReplaced(run: Run, member: FleetMember): boolean {
  const assigned = ownValue(member.assigned, run.target.bundle);
  // A person has sent the site further back.
  if (assigned?.keptFrom !== undefined && !revertedKeys(run).includes(assigned.keptFrom)) return true;
  if (assigned === undefined || assigned.repeatsReport === true) {
    if (runsRevertedVersion(run, member)) return false;
    if (run.phase.kind === "superseded") return true;
  }
  return (
    assigned !== undefined && (rolloutOf(assigned.run) !== run.rollout || runNumber(assigned.run) > runNumber(run.id))
  );
}

export function takenOverSinceStart(run: Run, member: FleetMember): boolean {
  const assigned = assignmentOfOtherRollout(run, member);
  return assigned !== undefined && assigned.at > (run.begunAt ?? run.startedAt);
}

function assignmentOfOtherRollout({ rollout, target }: Run, member: FleetMember): Assigned | undefined {
  const assigned = ownValue(member.assigned, target.bundle);
  return assigned === undefined || rolloutOf(assigned.run) === rollout ? undefined : assigned;
}

const PENDING: SiteVerdict = { outcome: "pending", code: null };
const AHEAD: SiteVerdict = { outcome: "ahead", code: null };

function evaluate(before: SiteProgress, member: FleetMember | undefined, context: SiteContext): SiteVerdict {
  const { run, waveState } = context;
  // A skipped site that leaves the fleet and comes back stays skipped.
  if (before.outcome === "skipped" || before.returnTo === null) return before;
  if (member === undefined || !isAllowedByRecord(member, run.target.bundle)) {
    return { outcome: "ineligible", code: "record" };
  }
  if (before.returnTo === undefined && hasLeftScope(member, run.target))
    return { outcome: "ineligible", code: "scope" };
  if (!isRollback(run) && isKeptFrom(run, member)) return { outcome: "ineligible", code: "rollback" };
  const isFirstTry = before.returnTo === undefined && before.retriedAt === undefined;
  const prepares = isFirstTry && preparesFirst(run) && canPrepareOrPaused(run.phase);
  if (waveState === "closed" && !prepares) return PENDING;
  if (isTakenOver(run, member, before)) {
    const isOnItsWayBack = before.returnTo !== undefined && before.outcome !== "reverted";
    return isOnItsWayBack ? AHEAD : { ...before, isTakenOver: true };
  }
  // Its reports may be those of the copy.
  if (member.site.cloned !== undefined) return { outcome: "held", code: null };
  if (before.returnTo === undefined && directionOf(run, member) === "ahead") return AHEAD;
  const assigned = currentAssignment(run, member, before);
  if (assigned !== undefined && hasAcknowledged(member.site, assigned)) {
    return evaluateUpdate(before, member, assigned, context);
  }
  const preparation = prepares ? evaluatePreparation(before, member, context) : null;
  return preparation ?? evaluateWaiting(before, member, context, prepares);
}

/** A site that has begun the version stays in the run, so that a rollback reaches it. */
function hasLeftScope(member: FleetMember, target: Target): boolean {
  return isOutOfScope(member, target) && itemOf(member.site, target.bundle)?.digest !== shortenDigest(target.digest);
}

/** Of a site that acknowledged its assignment. */
function evaluateUpdate(
  before: SiteProgress,
  member: FleetMember,
  assigned: Assigned,
  context: SiteContext,
): SiteVerdict {
  const verdict = evaluateReport(member, assigned, context);
  if (UPDATING.has(verdict.outcome) && awaitsNode(member, assigned, context)) return { ...verdict, awaitsNode: true };
  if (before.returnTo === undefined) return verdict;
  // A site that gives up its return is on the reverted version again.
  if (verdict.outcome === "reverted") return { ...verdict, outcome: "failed" };
  return verdict.outcome === "succeeded" ? { ...verdict, outcome: "reverted" } : verdict;
}

/** A site that falls silent no longer says so, and gets its deadline. */
function awaitsNode(member: FleetMember, assigned: Assigned, context: SiteContext): boolean {
  const item = itemOf(member.site, context.run.target.bundle);
  return item?.awaitedNode !== undefined && isReportOf(item, assigned) && isReportValid(member, context);
}

/** Null where the site is ready and may get its assignment, or has it and may keep it. */
function evaluatePreparation(before: SiteProgress, member: FleetMember, context: SiteContext): SiteVerdict | null {
  const wasAssigned = before.assignedAt !== null;
  const keepsAssignment = context.isAssigning
    ? !isHeld(member, context) && context.isWindowOpen(member.labels)
    : before.outcome === "timedOut";
  if (wasAssigned && keepsAssignment) return null;
  // A site that loses its assignment starts its preparation again.
  const verdict = readiness(wasAssigned ? { ...before, outcome: "pending" } : before, member, context);
  const mayUpdate = context.waveState !== "closed" && context.isAssigning;
  return verdict.outcome === "ready" && mayUpdate ? null : { ...verdict, isUnassigned: true };
}

/** Of a site that has not acknowledged an assignment. */
function evaluateWaiting(
  before: SiteProgress,
  member: FleetMember,
  context: SiteContext,
  isReady: boolean,
): SiteVerdict {
  const { now } = context;
  if (context.waveState === "closed") return PENDING;
  if (!context.isAssigning) return before.outcome === "timedOut" ? before : PENDING;
  if (isHeld(member, context)) return { outcome: "held", code: null };
  const downloads = isDownloading(member.site, targetFor(context.run, before).digest);
  if (!context.isWindowOpen(member.labels)) {
    return { outcome: !downloads && mayResumeLostUpdate(before, now) ? "applying" : "deferred", code: null };
  }
  if (before.assignedAt === null && !context.reserveSlot()) return isReady ? { outcome: "ready", code: null } : PENDING;
  const silentSince = Math.max(member.site.heardAt, before.assignedAt ?? now);
  const isOffline = now - silentSince >= context.timeouts.offlineAfter;
  if (isOffline) return { outcome: "offline", code: null };
  return { outcome: "notified", code: downloads ? DOWNLOADING : null };
}

/**
 * The site had acknowledged its assignment and no longer knows it: its disk was lost, or the box
 * replaced. Until its deadline it may update also outside of its window.
 */
function mayResumeLostUpdate({ outcome, dueAt }: SiteProgress, now: number): boolean {
  return ACKNOWLEDGED.has(outcome) && (dueAt === null || now < dueAt);
}

function isHeld({ site }: FleetMember, { run }: SiteContext): boolean {
  return holdOfBundle(site, run.target.bundle) !== null;
}

function hasBegun(member: FleetMember, bundle: string, assigned: Assigned): boolean {
  const item = itemOf(member.site, bundle);
  return item !== undefined && (isReportOf(item, assigned) || failureOf(item, assigned) !== null);
}

function evaluateReport(member: FleetMember, assigned: Assigned, context: SiteContext): SiteVerdict {
  const { bundle } = context.run.target;
  const item = itemOf(member.site, bundle);
  const obstacle = obstacleOf(member.site, bundle, assigned);
  if (obstacle?.kind === "waits") return { outcome: "deferred", code: obstacle.code ?? "claimed" };
  const refused = refusalCode(member.site, bundle, assigned.digest);
  if (refused !== undefined) return { outcome: "failed", code: refused };
  const code = failureOf(item, assigned);
  if (item === undefined || !isReportOf(item, assigned)) {
    // A retry that waits has not failed yet.
    const hasFailed = obstacle === null || obstacle.reason === "ended" ? code !== null : obstacle.kind === "refuses";
    if (!hasFailed) return { outcome: isHeld(member, context) ? "held" : "applying", code: null };
    const gaveUp = code !== null || obstacle?.reason === "failed-before";
    const isBack = gaveUp && item !== undefined && isSettled(item);
    return { outcome: isBack ? "reverted" : "failed", code: code ?? obstacle?.code ?? null };
  }
  switch (item.state) {
    case "applying":
    case "verifying":
      return { outcome: item.state, code: null };
    // The site gave up another version and goes back to this one.
    case "reverting":
      return { outcome: "verifying", code: null };
    case "reverted":
    case "committed":
      return { outcome: isReportValid(member, context) && isHealthy(item) ? "succeeded" : "verifying", code: null };
    case "failed":
    case "stuck":
      return { outcome: "failed", code };
  }
}

/**
 * The deadline starts with the assignment, and again when a site that was offline returns, when it
 * acknowledges, and with the last report of a site that was healthy and may not be so now. A
 * download of images has none, nor the wait for a node.
 */
function deadlineOf(
  before: SiteProgress,
  { outcome, code, isTakenOver, awaitsNode: isWaiting }: SiteVerdict,
  member: FleetMember | undefined,
  { now, timeouts }: SiteContext,
): number | null {
  if (!UPDATING.has(outcome)) return isTakenOver && outcome === "timedOut" ? before.dueAt : null;
  if (code === DOWNLOADING || isWaiting) return null;
  const isNotified = outcome === "notified";
  const isSameStep = before.outcome === "timedOut" || (before.outcome === "notified") === isNotified;
  if (before.dueAt !== null && isSameStep) return before.dueAt;
  return (isNotified ? now : (member?.site.report?.at ?? now)) + timeouts.deadline;
}

function timedOut(member: FleetMember | undefined, context: SiteContext): SiteVerdict {
  const isReporting = member !== undefined && isReportValid(member, context);
  return { outcome: "timedOut", code: isReporting ? "unhealthy" : "unreachable" };
}

function isReportValid(member: FleetMember, { timeouts, waveState, now }: SiteContext): boolean {
  return waveState === "passed" || isFresh(member.site, timeouts.reportEvery, now);
}
