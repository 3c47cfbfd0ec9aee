import { DOWNLOADING } from "../../../shared/contract/documents/rollout.ts";
import { isHealthy, isReportOf } from "../../../shared/contract/messages/report.ts";
import type { SiteState } from "../facts/evidence.ts";
import { type SiteProgress, type SiteVerdict, UPDATING } from "../model/site-progress.ts";
import { isReportValid } from "./follow-assignment.ts";
import type { SiteContext } from "./site-context.ts";

/**
 * Adds the times to a verdict, and turns it into a timeout once its deadline has passed. Returns
 * `before` itself if nothing has changed.
 */
export function withVerdict(
  before: SiteProgress,
  verdict: SiteVerdict,
  site: SiteState,
  context: SiteContext,
): SiteProgress {
  const { now } = context;
  const deadline = deadlineOf(before, verdict, site, context);
  const isOverdue = deadline !== null && now >= deadline;
  const { outcome, code, waitsFor, why, notReady } = isOverdue ? timedOut(before, site, context) : verdict;
  const dueAt = outcome === "offline" ? null : deadline;
  const assignedAt = verdict.isAssigned === true ? (before.assignedAt ?? now) : null;
  const isSame = outcome === before.outcome && code === before.code;
  const hasSameExplanation = waitsFor === before.waitsFor && why === before.why && notReady === before.notReady;
  if (isSame && hasSameExplanation && dueAt === before.dueAt && assignedAt === before.assignedAt) return before;
  const since = outcome === before.outcome ? before.since : now;
  const after = { ...before, outcome, code, dueAt, assignedAt, since };
  // Few sites have an explanation, and a copy that leaves out fields is slower than a full one.
  if (hasSameExplanation) return after;
  const { notReady: _notReady, waitsFor: _waitsFor, why: _why, ...rest } = after;
  return { ...rest, ...(notReady && { notReady }), ...(waitsFor && { waitsFor }), ...(why && { why }) };
}

/**
 * A site counts as unhealthy only if its last report shows that it has applied the version. Silence
 * is a failure only in a rollback, which no gate judges.
 */
function timedOut(before: SiteProgress, site: SiteState, context: SiteContext): SiteVerdict {
  const { item, sent } = site;
  const isHeard = isReportValid(before, site, context);
  if (before.rollbackTo === undefined && (!isHeard || site.member.site.presence === "offline"))
    return { outcome: "offline", code: null };
  if (!isHeard) return { outcome: "timedOut", code: "unreachable" };
  const hasStarted = item !== undefined && sent !== undefined && isReportOf(item, sent);
  return { outcome: "timedOut", code: hasStarted ? "unhealthy" : "assignment" };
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
  const hadFinished = before.outcome === "succeeded" || before.waitsFor === "untested";
  const isOnlySilent = hadFinished && item !== undefined && isHealthy(item);
  // A machine that had to wait for its version, such as an empty machine during a hold, is not
  // late.
  const startsNow = isNotified || before.assignedAt === null || (isOnlySilent && !wasWatched);
  return (startsNow ? now : (member.site.report?.at ?? now)) + timeouts.deadline;
}
