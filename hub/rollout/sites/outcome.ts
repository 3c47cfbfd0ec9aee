import { DOWNLOADING, type SiteOutcome } from "../../../shared/documents/rollout.ts";
import type { ErrorCode } from "../../../shared/errors.ts";
import { isHealthy, isReportOf, isSettled } from "../../../shared/messages/report.ts";
import { isAllowedByRecord } from "../../common/waves/eligibility.ts";
import type { Target } from "../../common/waves/plan.ts";
import { obstacleOf } from "../../fleet/blocked.ts";
import { isSameVersion, versionKey } from "../../fleet/commits.ts";
import type { Assigned } from "../../fleet/site.ts";
import { type Desired, isCatchingUp } from "../desired-version.ts";
import { stopsReaching } from "../history.ts";
import { exclusion, selects } from "../membership.ts";
import type { Revision } from "../revision.ts";
import { isFinal, isUnderWay, lastOpenedWave, openWave, type Run } from "../run.ts";
import type { Wait } from "../wait.ts";
import {
  assignmentOfRun,
  failureOf,
  hasAcknowledged,
  hasBegun,
  isDownloading,
  isFresh,
  isSent,
  isUpdating,
  refusalCode,
  type SiteState,
} from "./evidence.ts";
import { preparesFirst, readiness } from "./readiness.ts";
import type { SiteContext } from "./site-context.ts";
import type { SiteVerdict } from "./site-progress.ts";
import { pendingProgress, type SiteProgress, UPDATING } from "./site-progress.ts";

/** The outcome of a site in a run follows from its desired version and its reports. */

/** Returns `before` itself if nothing has changed. */
export function nextProgress(
  before: SiteProgress,
  site: SiteState,
  desired: Desired,
  context: SiteContext,
): SiteProgress {
  const { run, now } = context;
  const rollback = desired.rollbackPlan?.run.id === run.id ? desired.rollbackPlan : null;
  if (rollback?.kind === "stays") {
    const { code, why } = rollback;
    if (before.rollbackTo === null && before.why === why) return before;
    return { ...pendingProgress(before.wave, now), outcome: "ineligible", code, why, rollbackTo: null };
  }
  if (rollback !== null) {
    const { version, digest, values } = rollback.target;
    const isSame = before.rollbackTo?.digest === digest && before.rollbackTo.values === values;
    const progress = isSame
      ? before
      : { ...pendingProgress(before.wave, now), rollbackTo: { version, digest, values } };
    const revision = rollback.waits === null ? desired.revision : null;
    const verdict = revision
      ? onItsWay(progress, revision, "rollback", site, context)
      : verdictOfWait(rollback.waits as Wait);
    return withVerdict(progress, verdict, site, context);
  }
  if (before.rollbackTo !== undefined) {
    const { sent } = site;
    const isRollingBack =
      before.rollbackTo !== null &&
      sent?.kind === "rollback" &&
      desired.revision?.run === run.id &&
      isSent(desired.revision, "rollback", site);
    if (isRollingBack) return withVerdict(before, followAssignment(before, sent, site, context), site, context);
    // A site may go on to the stable version as soon as it has rolled back.
    if (desired.reason === "catching-up" && before.rollbackTo !== null && isSameVersion(site.item, before.rollbackTo))
      return withVerdict(before, assignedAs("reverted"), site, context);
    // Another run has taken over the site.
    return before.outcome === "reverted"
      ? before
      : nextProgress(pendingProgress(before.wave, now), site, desired, context);
  }
  if (before.outcome === "skipped") return before;
  if (run.catchUp !== undefined) return progressOfCatchUp(before, site, desired, context);
  return isFinal(run) ? before : withVerdict(before, evaluate(before, site, desired, context), site, context);
}

/** A superseded run follows only the sites that catch up, and keeps its results for the others. */
function progressOfCatchUp(
  before: SiteProgress,
  site: SiteState,
  desired: Desired,
  context: SiteContext,
): SiteProgress {
  const { catchUp } = desired;
  if (catchUp?.stable.run.id === context.run.id && isCatchingUp(catchUp)) {
    const served = { ...desired, owner: catchUp.stable, waits: catchUp.waits };
    return withVerdict(before, evaluate(before, site, served, context), site, context);
  }
  if (before.outcome === "succeeded" || before.outcome === "ineligible") return before;
  const keepsAssignment = desired.reason === "finishing" || desired.reason === "staying";
  const own = keepsAssignment ? assignmentOfRun(context.run, site) : undefined;
  if (own !== undefined && hasBegun(site.item, own) && hasAcknowledged(site.member.site, own))
    return withVerdict(before, followAssignment(before, own, site, context), site, context);
  return UNFINISHED.has(before.outcome) ? withVerdict(before, PENDING, site, context) : before;
}

const UNFINISHED: ReadonlySet<SiteOutcome> = new Set([...UPDATING, "preparing", "offline", "timedOut"]);
const NOT_SELECTED: Wait = { reason: "ineligible", code: "record", why: "the rollout no longer selects its labels" };
const PENDING: SiteVerdict = { outcome: "pending", code: null };
/** A site that waits for one of these reasons will not get the version from this run. */
const EXCLUDED: ReadonlySet<Wait["reason"]> = new Set(["pinned", "ineligible", "ahead"]);

function evaluate(before: SiteProgress, site: SiteState, desired: Desired, context: SiteContext): SiteVerdict {
  const { run } = context;
  const { member, item } = site;
  const isOwner = desired.owner?.run.id === run.id;
  if (isOwner && desired.waits === null)
    return onItsWay(before, desired.revision as Revision, undefined, site, context);
  const waits = isOwner ? (desired.waits as Wait) : whyNotOwner(site, desired, context);
  if (waits.reason === "pinned" || !isAllowedByRecord(member, site.bundle)) return verdictOfWait(waits);
  // The reports may come from a copy of the site's disk.
  if (member.site.cloned !== undefined && before.outcome !== "pending") return { outcome: "held", code: null };
  // After a retry, the result of the earlier assignment does not count.
  const sent = assignmentOfRun(run, site);
  const own = (before.retriedAt ?? 0) > (sent?.retry ?? 0) ? undefined : sent;
  const isReinstalling =
    item === undefined && desired.revision?.mayStart && desired.revision.target.digest === own?.digest;
  if (own !== undefined && (isReinstalling || (hasBegun(item, own) && hasAcknowledged(member.site, own)))) {
    return followAssignment(before, own, site, context);
  }
  // An update whose values have been replaced by newer ones keeps its slot in the pace until it
  // ends.
  if (sent === undefined && finishesUpdateOf(run, site)) {
    return { outcome: item?.state === "applying" ? "applying" : "verifying", code: null };
  }
  // A failure still counts after the site has lost its assignment. A site that timed out without
  // starting gets the whole deadline again after a pause.
  if (before.outcome === "timedOut" && waits.reason === "blocked") return { outcome: "timedOut", code: before.code };
  const isTaken = !isOwner && desired.owner !== undefined;
  const hasFailed =
    (before.outcome === "failed" || before.outcome === "reverted") && (isTaken || !EXCLUDED.has(waits.reason));
  // The run keeps the result of a site that another rollout has taken over since.
  const hasSucceeded =
    before.outcome === "succeeded" &&
    isTaken &&
    stopsReaching(context.facts.history, versionKey(run.target), run.rollout).length === 0;
  if (hasFailed || hasSucceeded) return { ...before, isAssigned: true };
  const isClosed = run.stage.kind === "planned" || (before.wave > lastOpenedWave(run) && !preparesFirst(run));
  if (EXCLUDED.has(waits.reason) && (waits.reason !== "ahead" || run.stage.kind !== "planned"))
    return verdictOfWait(waits);
  const prepares = preparesFirst(run) && !isClosed && run.revert === undefined && before.retriedAt === undefined;
  if (!prepares || !isOwner) return isClosed && !run.isReturn ? PENDING : verdictOfWait(waits);
  // A site that loses its assignment prepares again.
  const ready = readiness(before.assignedAt === null ? before : { ...before, outcome: "pending" }, site, context);
  const waiting = verdictOfWait(waits);
  return ready.outcome === "ready" && waiting !== PENDING ? waiting : ready;
}

function finishesUpdateOf({ id }: Run, { item, sent }: SiteState): boolean {
  return (
    sent?.run === id && sent.kind === undefined && item !== undefined && isUpdating(item) && isReportOf(item, sent)
  );
}

function whyNotOwner(site: SiteState, { owner }: Desired, { run, facts }: SiteContext): Wait {
  if (owner === undefined || !selects(run, site)) return NOT_SELECTED;
  return exclusion(run, site, facts) ?? { reason: isUnderWay(owner.run) ? "blocked" : "ahead" };
}

function verdictOfWait({ reason, code, why }: Wait): SiteVerdict {
  if (reason === "pinned") return { outcome: "ineligible", code: "rollback" };
  if (reason === "upgrade")
    return { outcome: "deferred", code: "assignment", why: "it has waited since the upgrade of the hub" };
  const isOutcome = ["ineligible", "ahead", "held", "deferred", "offline"].includes(reason);
  return isOutcome ? { outcome: reason as SiteOutcome, code: code ?? null, why } : PENDING;
}

/** Evaluates a site that should start a revision of this run. */
function onItsWay(
  before: SiteProgress,
  revision: Revision,
  kind: Assigned["kind"],
  site: SiteState,
  context: SiteContext,
): SiteVerdict {
  const { sent } = site;
  if (sent !== undefined && isSent(revision, kind, site)) return followAssignment(before, sent, site, context);
  const isSameTry = sent?.record === revision.record && (revision.retry ?? 0) <= (sent.retry ?? 0);
  return followAssignment(isSameTry ? before : { ...before, outcome: "pending" }, revision.target, site, context);
}

/** Until the hub has stored the assignment, `assigned` is only a target. */
function followAssignment(
  before: SiteProgress,
  assigned: Assigned | Target,
  site: SiteState,
  context: SiteContext,
): SiteVerdict {
  const { member } = site;
  const { now, timeouts } = context;
  if ("introduced" in assigned && hasAcknowledged(member.site, assigned)) {
    const verdict = evaluateReport(before, assigned, site, context);
    if (before.rollbackTo !== undefined) verdict.outcome = AFTER_ROLLBACK[verdict.outcome] ?? verdict.outcome;
    return verdict;
  }
  // A refusal stays in effect until the site has seen the assignment again.
  if (before.outcome === "failed") return { ...before, isAssigned: true };
  if (now - Math.max(member.site.heardAt, before.assignedAt ?? now) >= timeouts.offlineAfter)
    return assignedAs("offline");
  return assignedAs("notified", isDownloading(member.site, assigned.digest) ? DOWNLOADING : null);
}

/**
 * Translates outcomes during a rollback. A site that gives up the rollback runs the reverted
 * version again, which is a failure.
 */
const AFTER_ROLLBACK: Partial<Record<SiteOutcome, SiteOutcome>> = { succeeded: "reverted", reverted: "failed" };

function assignedAs(outcome: SiteOutcome, code: ErrorCode | null = null): SiteVerdict {
  return { outcome, code, isAssigned: true };
}

/** Evaluates a site that has acknowledged its assignment. */
function evaluateReport(before: SiteProgress, assigned: Assigned, site: SiteState, context: SiteContext): SiteVerdict {
  const { member, item, bundle } = site;
  const obstacle = obstacleOf(member.site, bundle, assigned);
  if (obstacle?.kind === "waits") return assignedAs("deferred", obstacle.code ?? "claimed");
  const refused = refusalCode(member.site, bundle, assigned.digest);
  if (refused !== undefined) return assignedAs("failed", refused);
  const code = failureOf(item, assigned);
  if (item === undefined || !isReportOf(item, assigned)) {
    // A retry that is still waiting to start has not failed yet.
    const hasFailed = obstacle === null || obstacle.reason === "ended" ? code !== null : obstacle.kind === "refuses";
    if (!hasFailed) return assignedAs("applying");
    const gaveUp = code !== null || obstacle?.reason === "failed-before";
    const isBack = gaveUp && item !== undefined && isSettled(item);
    return assignedAs(isBack ? "reverted" : "failed", code ?? obstacle?.code ?? null);
  }
  if (item.state === "failed" || item.state === "stuck") return assignedAs("failed", code);
  const isValid = isReportValid(before, site, context);
  if (isSettled(item) && isValid && isHealthy(item)) return assignedAs("succeeded");
  const verdict = assignedAs(item.state === "applying" ? "applying" : "verifying");
  // A site that falls silent stops confirming that it waits for a node, so its deadline applies.
  return item.awaitedNode !== undefined && isValid ? { ...verdict, awaitsNode: true } : verdict;
}

/**
 * While a gate or a rollback waits for the site, only fresh reports count. At other times a site
 * reports only changes, so its last report stays valid.
 */
export function needsFreshReport({ wave, rollbackTo, outcome }: SiteProgress, run: Run): boolean {
  if (run.revert === undefined) return wave === openWave(run);
  return isUnderWay(run) && rollbackTo !== undefined && outcome !== "reverted";
}

function isReportValid(progress: SiteProgress, { member }: SiteState, { run, timeouts, now }: SiteContext): boolean {
  return !needsFreshReport(progress, run) || isFresh(member.site, timeouts.reportEvery, now);
}

function withVerdict(before: SiteProgress, verdict: SiteVerdict, site: SiteState, context: SiteContext): SiteProgress {
  const { now } = context;
  const dueAt = deadlineOf(before, verdict, site, context);
  const isOverdue = dueAt !== null && now >= dueAt;
  const timeout = isOverdue && isReportValid(before, site, context) ? "unhealthy" : "unreachable";
  const { outcome, code, why, notReady }: SiteVerdict = isOverdue ? { outcome: "timedOut", code: timeout } : verdict;
  const assignedAt = verdict.isAssigned === true ? (before.assignedAt ?? now) : null;
  const isSame = outcome === before.outcome && code === before.code && notReady === before.notReady;
  if (isSame && why === before.why && dueAt === before.dueAt && assignedAt === before.assignedAt) return before;
  const since = outcome === before.outcome ? before.since : now;
  const after = { ...before, outcome, code, dueAt, assignedAt, since };
  // Few sites have an explanation, and a copy that leaves out fields is slower than a full one.
  if (why === before.why && notReady === before.notReady) return after;
  const { notReady: _notReady, why: _why, ...rest } = after;
  return { ...rest, ...(notReady && { notReady }), ...(why && { why }) };
}

/**
 * The deadline starts with the assignment. It starts again when a site reconnects, when the
 * site acknowledges, and at the last report of a site that was healthy but may not be any more.
 * There is no deadline while the site downloads images or waits for a node.
 */
function deadlineOf(
  before: SiteProgress,
  { outcome, code, awaitsNode }: SiteVerdict,
  { member, item }: SiteState,
  { now, timeouts, run: { phase }, takeSlot }: SiteContext,
): number | null {
  if (!UPDATING.has(outcome) || code === DOWNLOADING || awaitsNode) return null;
  const isNotified = outcome === "notified";
  const isSameStep = before.outcome === "timedOut" || (before.outcome === "notified") === isNotified;
  if (before.dueAt !== null && isSameStep) return before.dueAt;
  // A healthy site did not have to report before its wave opened, or while the hub was down.
  const wasWatched = takeSlot !== null && phase.kind === "rolling" && phase.wave === before.wave;
  const isOnlySilent = before.outcome === "succeeded" && item !== undefined && isHealthy(item);
  // A machine that had to wait for its version, such as an empty machine during a hold, is not
  // late.
  const startsNow = isNotified || before.assignedAt === null || (isOnlySilent && !wasWatched);
  return (startsNow ? now : (member.site.report?.at ?? now)) + timeouts.deadline;
}
