import type { SiteOutcome } from "../../../shared/documents/rollout.ts";
import { isReportOf } from "../../../shared/messages/report.ts";
import { isAllowedByRecord } from "../../common/waves/eligibility.ts";
import { isSameVersion, versionKey } from "../../fleet/commits.ts";
import { type Desired, isCatchingUp } from "../desired/desired-version.ts";
import { exclusion, selects } from "../desired/membership.ts";
import type { RollbackPlan } from "../desired/revert-destination.ts";
import type { Revision } from "../desired/revision.ts";
import type { Wait } from "../desired/wait.ts";
import { assignmentOfRun, hasAcknowledged, hasBegun, isSent, isUpdating, type SiteState } from "../facts/evidence.ts";
import { stopsReaching } from "../facts/history.ts";
import { isReturn } from "../model/purpose.ts";
import { isFinal, isUnderWay, lastOpenedWave, servesOnlyLateSites } from "../model/run.ts";
import { pendingProgress, type SiteProgress, type SiteVerdict, UPDATING } from "../model/site-progress.ts";
import { withVerdict } from "./deadline.ts";
import { assignedAs, followAssignment, onItsWay } from "./follow-assignment.ts";
import { withHealthMarks } from "./health-marks.ts";
import { preparesFirst, readiness } from "./readiness.ts";
import type { SiteContext } from "./site-context.ts";

/** The outcome of a site in a run follows from its desired version and its reports. */

/** Returns `before` itself if nothing has changed. */
export function nextProgress(
  before: SiteProgress,
  site: SiteState,
  desired: Desired,
  context: SiteContext,
): SiteProgress {
  const { run } = context;
  const { rollbackPlan } = desired;
  if (rollbackPlan?.run.id === run.id) return progressOfRollback(before, rollbackPlan, site, desired, context);
  if (before.rollbackTo !== undefined) return progressAfterRollback(before, site, desired, context);
  if (before.outcome === "skipped") return before;
  // The stable run of a deleted file can serve the sites of its successor before it is superseded.
  if (servesOnlyLateSites(run) || desired.catchUp?.stable.run.id === run.id)
    return progressOfCatchUp(before, site, desired, context);
  return isFinal(run) ? before : withHealthMarks(before, evaluate(before, site, desired, context), site, context);
}

/** The run's revert covers the version that the site has. */
function progressOfRollback(
  before: SiteProgress,
  plan: RollbackPlan,
  site: SiteState,
  desired: Desired,
  context: SiteContext,
): SiteProgress {
  const { now } = context;
  if (plan.kind === "stays") {
    const { code, why } = plan;
    if (before.rollbackTo === null && before.why === why) return before;
    return { ...pendingProgress(before.wave, now), outcome: "ineligible", code, why, rollbackTo: null };
  }
  const { version, digest, values } = plan.target;
  const isSame = before.rollbackTo?.digest === digest && before.rollbackTo.values === values;
  const progress = isSame ? before : { ...pendingProgress(before.wave, now), rollbackTo: { version, digest, values } };
  const revision = plan.waits === null ? desired.revision : null;
  const verdict = revision
    ? onItsWay(progress, revision, "rollback", site, context)
    : verdictOfWait(plan.waits as Wait);
  return withVerdict(progress, verdict, site, context);
}

/** The site had to roll back, and no longer has the reverted version. */
function progressAfterRollback(
  before: SiteProgress,
  site: SiteState,
  desired: Desired,
  context: SiteContext,
): SiteProgress {
  const { run, now } = context;
  const { sent, item } = site;
  const { revision, reason } = desired;
  if (before.rollbackTo) {
    const isRollingBack = sent?.kind === "rollback" && revision?.run === run.id && isSent(revision, "rollback", site);
    if (isRollingBack) return withVerdict(before, followAssignment(before, sent, site, context), site, context);
    // A site may go on to the stable version as soon as it has rolled back.
    const hasGoneOn = reason === "catching-up" && isSameVersion(item, before.rollbackTo);
    if (hasGoneOn) return withVerdict(before, assignedAs("reverted"), site, context);
  }
  // Another run has taken over the site.
  if (before.outcome === "reverted") return before;
  return nextProgress(pendingProgress(before.wave, now), site, desired, context);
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
    return withHealthMarks(before, evaluate(before, site, served, context), site, context);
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

/** Describes a site that the run does not admit at the moment. */
interface Unadmitted {
  before: SiteProgress;
  site: SiteState;
  desired: Desired;
  context: SiteContext;
  /** Says why the run does not admit the site. */
  waits: Wait;
}

/** An admitted site follows its assignment. For any other site, the first matching rule decides. */
function evaluate(before: SiteProgress, site: SiteState, desired: Desired, context: SiteContext): SiteVerdict {
  const isOwner = desired.owner?.run.id === context.run.id;
  const waits = isOwner ? desired.waits : whyNotOwner(site, desired, context);
  if (waits === null) return onItsWay(before, desired.revision as Revision, undefined, site, context);
  const unadmitted = { before, site, desired, context, waits };
  return (
    ifPinnedOrForbidden(unadmitted) ??
    ifCloned(unadmitted) ??
    ifUpdateHasBegun(unadmitted) ??
    ifFinishingWithOlderValues(unadmitted) ??
    ifTimedOutBeforePause(unadmitted) ??
    ifFailedEarlier(unadmitted) ??
    ifSucceededBeforeMoving(unadmitted) ??
    ifExcluded(unadmitted) ??
    ifPreparing(unadmitted) ??
    ifWaveIsClosed(unadmitted) ??
    verdictOfWait(waits)
  );
}

function ifPinnedOrForbidden({ site, waits }: Unadmitted): SiteVerdict | null {
  return waits.reason === "pinned" || !isAllowedByRecord(site.member, site.bundle) ? verdictOfWait(waits) : null;
}

/** The reports may come from a copy of the site's disk, so they prove nothing. */
function ifCloned({ before, site }: Unadmitted): SiteVerdict | null {
  const isCloned = site.member.site.cloned !== undefined;
  return isCloned && before.outcome !== "pending" ? { outcome: "held", code: null } : null;
}

/** A site goes on with an update that it has begun, and a replaced machine installs it again. */
function ifUpdateHasBegun({ before, site, desired: { revision }, context }: Unadmitted): SiteVerdict | null {
  const { member, item } = site;
  const sent = assignmentOfRun(context.run, site);
  // After a retry, the result of the earlier assignment does not count.
  if (sent === undefined || (before.retriedAt ?? 0) > (sent.retry ?? 0)) return null;
  const isReinstalling = item === undefined && revision?.mayStart === true && revision.target.digest === sent.digest;
  const hasStarted = hasBegun(item, sent) && hasAcknowledged(member.site, sent);
  return isReinstalling || hasStarted ? followAssignment(before, sent, site, context) : null;
}

/**
 * An update whose values have been replaced by newer ones keeps its slot in the pace until it ends.
 */
function ifFinishingWithOlderValues({ site, context: { run } }: Unadmitted): SiteVerdict | null {
  const { item, sent } = site;
  const isOutdated = sent?.run === run.id && sent.kind === undefined && assignmentOfRun(run, site) === undefined;
  if (!isOutdated || item === undefined || !isUpdating(item) || !isReportOf(item, sent)) return null;
  return { outcome: item.state === "applying" ? "applying" : "verifying", code: null };
}

/** A site that timed out without starting gets the whole deadline again after the pause. */
function ifTimedOutBeforePause({ before: { outcome, code }, waits }: Unadmitted): SiteVerdict | null {
  return outcome === "timedOut" && waits.reason === "blocked" ? { outcome, code } : null;
}

/** A failure still counts after the site has lost its assignment. */
function ifFailedEarlier(unadmitted: Unadmitted): SiteVerdict | null {
  const { before, waits } = unadmitted;
  if (before.outcome !== "failed" && before.outcome !== "reverted") return null;
  return belongsToAnotherRun(unadmitted) || !EXCLUDED.has(waits.reason) ? { ...before, isAssigned: true } : null;
}

/** The run keeps the success of a site that another rollout has taken over since. */
function ifSucceededBeforeMoving(unadmitted: Unadmitted): SiteVerdict | null {
  const { before, context } = unadmitted;
  if (before.outcome !== "succeeded" || !belongsToAnotherRun(unadmitted)) return null;
  const { run, facts } = context;
  const isStopped = stopsReaching(facts.history, versionKey(run.target), run.rollout).length > 0;
  return isStopped ? null : { ...before, isAssigned: true };
}

/** A site that is ahead stays pending until the run begins. */
function ifExcluded({ waits, context: { run } }: Unadmitted): SiteVerdict | null {
  const isTooEarlyToTell = waits.reason === "ahead" && run.stage.kind === "planned";
  return EXCLUDED.has(waits.reason) && !isTooEarlyToTell ? verdictOfWait(waits) : null;
}

/** A site that has prepared the version shows what else it waits for, such as its window. */
function ifPreparing({ before, site, desired, context, waits }: Unadmitted): SiteVerdict | null {
  const { run } = context;
  const asksToPrepare = preparesFirst(run) && run.stage.kind !== "planned" && run.revert === undefined;
  if (!asksToPrepare || desired.owner?.run.id !== run.id || before.retriedAt !== undefined) return null;
  // A site that loses its assignment prepares again.
  const ready = readiness(before.assignedAt === null ? before : { ...before, outcome: "pending" }, site, context);
  const waiting = verdictOfWait(waits);
  return ready.outcome === "ready" && waiting !== PENDING ? waiting : ready;
}

/** In a return, sites may skip the waves, so each site shows what it waits for. */
function ifWaveIsClosed({ before, context: { run } }: Unadmitted): SiteVerdict | null {
  const isClosed = run.stage.kind === "planned" || (before.wave > lastOpenedWave(run) && !preparesFirst(run));
  return isClosed && !isReturn(run) ? PENDING : null;
}

function belongsToAnotherRun({ desired: { owner }, context: { run } }: Unadmitted): boolean {
  return owner !== undefined && owner.run.id !== run.id;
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
