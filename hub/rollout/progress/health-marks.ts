import { isHealthy, isReportOf, isSettled } from "../../../shared/messages/report.ts";
import type { Assigned } from "../../fleet/site.ts";
import { assignmentOfRun, type SiteState } from "../facts/evidence.ts";
import { offlineAfterDisconnectAt } from "../facts/offline.ts";
import { FAILURES, NEVER_COUNTED, type SiteProgress, type SiteVerdict } from "../model/site-progress.ts";
import { withVerdict } from "./deadline.ts";
import { assignedAs } from "./follow-assignment.ts";
import type { SiteContext } from "./site-context.ts";
import { isSameTrouble, troubleBefore } from "./unhealthy-before.ts";

/**
 * Applies a verdict, and marks what the gates must know beyond the outcome: whether the site has
 * broken, and whether it was unhealthy before. Returns `before` itself if nothing has changed.
 */
export function withHealthMarks(
  before: SiteProgress,
  verdict: SiteVerdict,
  site: SiteState,
  context: SiteContext,
): SiteProgress {
  const sent = assignmentOfRun(context.run, site);
  const unhealthyBefore = troubleBefore(before, verdict, site, context);
  const isSame = unhealthyBefore && sent ? isSameTrouble(unhealthyBefore, verdict, site, sent) : false;
  // The gate has to wait for the explanation, which arrives just after the report of the failure.
  const after = withVerdict(before, isSame === "unknown" ? assignedAs("verifying") : verdict, site, context);
  const isBroken = hasBroken(after, sent, site, context) || undefined;
  const hasEnded = FAILURES.has(after.outcome) || (after.outcome === "verifying" && hasCommitted(site, sent));
  const isExcusable = (isSame === true && hasEnded) || undefined;
  if (isBroken === after.isBroken && isExcusable === after.isExcusable && unhealthyBefore === after.unhealthyBefore)
    return after;
  const { isBroken: _broken, isExcusable: _excusable, unhealthyBefore: _before, ...rest } = after;
  return {
    ...rest,
    ...(isBroken && { isBroken }),
    ...(isExcusable && { isExcusable }),
    ...(unhealthyBefore && { unhealthyBefore }),
  };
}

/** A broken site stays broken through a retry or a redeploy, until it is healthy. */
function hasBroken(
  { outcome, isBroken }: SiteProgress,
  sent: Assigned | undefined,
  site: SiteState,
  { now, timeouts }: SiteContext,
): boolean {
  const { item, member } = site;
  if (item === undefined || isHealthy(item) || NEVER_COUNTED.has(outcome) || outcome === "held") return false;
  if (now >= offlineAfterDisconnectAt(member.site, timeouts.offlineAfter)) return false;
  return isBroken === true || ((outcome === "verifying" || outcome === "timedOut") && hasCommitted(site, sent));
}

function hasCommitted({ item }: SiteState, sent: Assigned | undefined): boolean {
  return item !== undefined && sent !== undefined && isSettled(item) && isReportOf(item, sent);
}
