import { isHealthy, isReportOf, isSettled } from "../../../shared/messages/report.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { versionKey } from "../../fleet/commits.ts";
import type { Assigned } from "../../fleet/site.ts";
import { assignmentOfRun, type SiteState } from "../facts/evidence.ts";
import { offlineAfterDisconnectAt } from "../facts/offline.ts";
import { openWave } from "../model/run.ts";
import { FAILURES, NEVER_COUNTED, type SiteProgress, type SiteVerdict } from "../model/site-progress.ts";
import { withVerdict } from "./deadline.ts";
import { assignedAs } from "./follow-assignment.ts";
import type { SiteContext } from "./site-context.ts";
import { isSameTrouble, troubleBefore } from "./unhealthy-before.ts";

/**
 * Applies a verdict, and marks what the gates must know beyond the outcome: whether the site has
 * broken or lost data, and whether it was unhealthy before. Returns `before` itself if nothing has
 * changed.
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
  const judged = withVerdict(before, isSame === "unknown" ? assignedAs("verifying") : verdict, site, context);
  const after: SiteProgress = losesClaim(judged, site, context) ? { ...judged, hasLostClaim: true } : judged;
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

/** A site that had the version before this run may have lost its claim long ago. */
function losesClaim({ wave, hasLostClaim }: SiteProgress, { item, member }: SiteState, { run }: SiteContext): boolean {
  if (item?.lostClaim === undefined || hasLostClaim || wave !== openWave(run)) return false;
  return versionKey(item.lostClaim) === versionKey(run.target) && ownValue(run.plan.had, member.id) === undefined;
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
