/**
 * This file says which event a run sees at one of its sites. An event is what is true now, and not
 * what has just changed, so the same event repeats for as long as it lasts. `outcome.ts` has the
 * table that says what each event does to the site's outcome.
 */

import { isReportOf, isSettled } from "../../../shared/contract/messages/report.ts";
import { isAllowedByRecord } from "../../../shared/waves/eligibility.ts";
import { isSameVersion } from "../../fleet/commits.ts";
import type { Assigned } from "../../fleet/site.ts";
import { type Desired, isCatchingUp } from "../desired/desired-version.ts";
import { exclusion, selects } from "../desired/membership.ts";
import {
  assignmentOfRun,
  hasAcknowledged,
  hasBegun,
  isSent,
  isUpdating,
  isVisited,
  type SiteState,
} from "../facts/evidence.ts";
import { isFinal, isUnderWay, type Run, servesOnlyLateSites } from "../model/run.ts";
import type { SiteProgress } from "../model/site-progress.ts";
import type { Wait } from "../model/wait.ts";
import { excludesSite } from "../status/site-waits.ts";
import type { SiteContext } from "./site-context.ts";

export type EventName =
  // The run was reverted.
  | "mustRollBack" // the revert covers the version that the site has
  | "leftVersion" // the site has left that version, and still has the assignment of its rollback
  | "wentOn" // the site has rolled back, and already catches up to the stable version
  | "rollbackTakenOver" // another run has taken the site over since its rollback began
  // The run has nothing more for the site.
  | "over" // a person has skipped the site, or the run is aborted or superseded
  | "finishesLate" // the run only serves late sites, and this one finishes what it had begun
  | "noCatchUp" // the run only serves late sites, and this one does not catch up
  // The run gives the site its version.
  | "admitted"
  // The run does not give the site its version at the moment.
  | "barred" // the site is pinned or updated by USB drive, or its record forbids the bundle
  | "cloned" // the reports may come from a copy of the site's disk
  | "hasBegun" // the site had begun the update before, or a replaced machine installs it again
  | "hasOldValues" // the site finishes an update whose values have been replaced since
  | "queued" // the site belongs to another run, which is under way
  | "moved" // the site belongs to another run, which is at rest
  | "excluded" // the site will not get the version from this run
  | "blocked" // the run is paused, or has not begun
  | "waits"; // the site waits for something else, such as its wave or its window

export interface SiteEvent {
  name: EventName;
  /** Is true if the run is the one that would give the site a version. */
  isServing: boolean;
  /** Says why the run does not admit the site, for the last group of events. */
  waits: Wait | null;
}

const NOT_SELECTED: Wait = { reason: "ineligible", code: "record", why: "the rollout no longer selects its labels" };

/** Returns the first event that applies, in the order of `EventName`. */
export function siteEvent(before: SiteProgress, site: SiteState, desired: Desired, context: SiteContext): SiteEvent {
  const { run } = context;
  const { rollbackPlan, catchUp, owner } = desired;
  if (rollbackPlan?.run.id === run.id) return plain("mustRollBack");
  if (before.rollbackTo !== undefined) return plain(afterRollback(before, site, desired, run));
  if (before.outcome === "skipped") return plain("over");
  // The stable run of a deleted file can serve the sites of its successor before it is superseded.
  const isMissed = catchUp?.stable.run.id === run.id;
  const catchesUp = isMissed && isCatchingUp(catchUp);
  if (!catchesUp && (isMissed || servesOnlyLateSites(run)))
    return plain(finishesLate(site, desired, run) ? "finishesLate" : "noCatchUp");
  if (!catchesUp && isFinal(run)) return plain("over");

  const isServing = catchesUp || owner?.run.id === run.id;
  const waits = catchesUp ? catchUp.waits : isServing ? desired.waits : whyNotOwner(site, desired, context);
  if (waits === null) return { name: "admitted", isServing, waits };
  const isOfAnother = !isServing && owner !== undefined;
  const name = overridingEvent(before, site, desired, run, waits) ?? eventOfWait(waits, isOfAnother);
  return { name, isServing, waits };
}

function plain(name: EventName): SiteEvent {
  return { name, isServing: false, waits: null };
}

function afterRollback({ rollbackTo }: SiteProgress, site: SiteState, desired: Desired, run: Run): EventName {
  const { revision, reason } = desired;
  if (!rollbackTo) return "rollbackTakenOver";
  if (revision?.run === run.id && isSent(revision, "rollback", site)) return "leftVersion";
  return reason === "catching-up" && isSameVersion(site.item, rollbackTo) ? "wentOn" : "rollbackTakenOver";
}

function finishesLate(site: SiteState, { reason }: Desired, run: Run): boolean {
  const own = assignmentOfRun(run, site);
  if (own === undefined || !hasStarted(site, own)) return false;
  // The report that ends one step already admits the site to the next version.
  const hasCommitted = site.item !== undefined && isSettled(site.item) && isReportOf(site.item, own);
  return hasCommitted || reason === "finishing" || reason === "staying";
}

function hasStarted({ member, item }: SiteState, sent: Assigned): boolean {
  return hasBegun(item, sent) && hasAcknowledged(member.site, sent);
}

/** These events matter more than the reason for which the site waits, whatever that reason is. */
function overridingEvent(
  before: SiteProgress,
  site: SiteState,
  { revision }: Desired,
  run: Run,
  waits: Wait,
): EventName | null {
  const { member, bundle, item, sent } = site;
  if (waits.reason === "pinned" || isVisited(site) || !isAllowedByRecord(member, bundle)) return "barred";
  if (member.site.cloned !== undefined && before.outcome !== "pending") return "cloned";
  const own = assignmentOfRun(run, site);
  if (own === undefined) {
    const isOutdated = sent?.run === run.id && sent.kind === undefined;
    return isOutdated && item !== undefined && isUpdating(item) && isReportOf(item, sent) ? "hasOldValues" : null;
  }
  // After a retry, the result of the earlier assignment does not count.
  if ((before.retriedAt ?? 0) > (own.retry ?? 0)) return null;
  const isReinstalling = item === undefined && revision?.mayStart === true && revision.target.digest === own.digest;
  return isReinstalling || hasStarted(site, own) ? "hasBegun" : null;
}

function eventOfWait(waits: Wait, isOfAnother: boolean): EventName {
  if (waits.reason === "blocked") return isOfAnother ? "queued" : "blocked";
  if (isOfAnother) return "moved";
  return excludesSite(waits) ? "excluded" : "waits";
}

function whyNotOwner(site: SiteState, { owner }: Desired, { run, facts }: SiteContext): Wait {
  if (owner === undefined || !selects(run, site)) return NOT_SELECTED;
  return exclusion(run, site, facts) ?? { reason: isUnderWay(owner.run) ? "blocked" : "ahead" };
}
