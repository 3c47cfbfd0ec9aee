import { DOWNLOADING } from "../../../shared/contract/documents/rollout.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { Desired } from "../desired/desired-version.ts";
import { freshUntil } from "../facts/evidence.ts";
import { offlineAfterDisconnectAt, offlineWithoutAnswerAt } from "../facts/offline.ts";
import type { SiteProgress } from "../model/site-progress.ts";
import { needsFreshReport } from "./follow-assignment.ts";
import { fallsSilentAt } from "./silence.ts";
import type { SiteContext } from "./site-context.ts";

/**
 * Returns when a site's outcome may next change without a message from the site, or infinity for
 * never. Every use of `now` in `desiredVersion` and `nextProgress` needs a matching time here, or
 * the site will be evaluated too late. Windows are handled by `nextRunCheck` instead.
 */
export function nextSiteCheck(
  progress: SiteProgress,
  member: FleetMember,
  { waits, rollbackPlan, catchUp }: Desired,
  context: SiteContext,
): number {
  const { run, timeouts, now } = context;
  const { outcome, code, since, assignedAt, dueAt } = progress;
  const { heardAt } = member.site;
  const moments: number[] = [];
  if (waits?.until !== undefined) moments.push(waits.until);
  if (catchUp?.waits?.until !== undefined) moments.push(catchUp.waits.until);
  if (rollbackPlan?.kind === "rollback" && rollbackPlan.waits?.until !== undefined)
    moments.push(rollbackPlan.waits.until);
  if (dueAt !== null) moments.push(dueAt);
  // A site that timed out before it acknowledged becomes offline when it has been silent for long
  // enough.
  if (outcome === "notified" || outcome === "timedOut") {
    moments.push(offlineWithoutAnswerAt(member.site, assignedAt ?? now, timeouts.offlineAfter));
  }
  if (outcome === "preparing") {
    if (heardAt < since) moments.push(since + timeouts.offlineAfter);
    moments.push((code === DOWNLOADING ? heardAt : since) + timeouts.deadline);
  }
  if (outcome === "applying" || outcome === "verifying")
    moments.push(offlineAfterDisconnectAt(member.site, timeouts.offlineAfter));
  if (progress.updatedAt !== undefined) moments.push(fallsSilentAt(progress, { member }, context));
  if (needsFreshReport(progress, run)) moments.push(freshUntil(member.site, timeouts.reportEvery) + 1);
  return moments.reduce((next, moment) => (moment > now && moment < next ? moment : next), Number.POSITIVE_INFINITY);
}
