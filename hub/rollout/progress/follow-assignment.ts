import { DOWNLOADING, type SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import { isHealthy, isReportOf, isSettled, type ReportItem } from "../../../shared/contract/messages/report.ts";
import { describeScaled } from "../../../shared/contract/messages/scaled-workloads.ts";
import type { ErrorCode } from "../../../shared/errors.ts";
import type { Target } from "../../../shared/waves/plan.ts";
import { obstacleOf } from "../../fleet/blocked.ts";
import type { Assigned } from "../../fleet/site.ts";
import { waitForHold } from "../desired/wait-for-hold.ts";
import {
  failureOf,
  hasAcknowledged,
  isDownloading,
  isFresh,
  isSent,
  isSuspended,
  refusalCode,
  type SiteState,
} from "../facts/evidence.ts";
import { offlineWithoutAnswerAt } from "../facts/offline.ts";
import { hasSafeguard } from "../model/purpose.ts";
import type { Revision } from "../model/revision.ts";
import { isUnderWay, openWave, type Run } from "../model/run.ts";
import { type SiteProgress, type SiteVerdict } from "../model/site-progress.ts";
import type { Wait } from "../model/wait.ts";
import { verdictOfWait } from "../status/site-waits.ts";
import type { SiteContext } from "./site-context.ts";
import { waitAtSite } from "./wait-at-site.ts";

/** These functions read from a site's reports how far it has come with its assignment. */

/** Evaluates a site that should start a revision of this run. */
export function onItsWay(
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
export function followAssignment(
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
  if (now >= offlineWithoutAnswerAt(member.site, before.assignedAt ?? now, timeouts.offlineAfter))
    return assignedAs("offline");
  return assignedAs("notified", isDownloading(member.site, assigned.digest) ? DOWNLOADING : null);
}

/**
 * Translates outcomes during a rollback. A site that gives up the rollback runs the reverted
 * version again, which is a failure.
 */
const AFTER_ROLLBACK: Partial<Record<SiteOutcome, SiteOutcome>> = { succeeded: "reverted", reverted: "failed" };

export function assignedAs(outcome: SiteOutcome, code: ErrorCode | null = null): SiteVerdict {
  return { outcome, code, isAssigned: true };
}

function assignedAndWaiting(wait: Wait): SiteVerdict {
  return { ...verdictOfWait(wait), isAssigned: true };
}

/** Evaluates a site that has acknowledged its assignment. */
function evaluateReport(before: SiteProgress, assigned: Assigned, site: SiteState, context: SiteContext): SiteVerdict {
  const { member, item, bundle } = site;
  const obstacle = obstacleOf(member.site, bundle, assigned);
  const waits = waitAtSite(obstacle, context.run, member.id);
  if (waits !== null) return assignedAndWaiting(waits);
  // A person has approved the takeover, and the site begins as soon as it hears of that.
  if (obstacle?.reason === "takeover") return assignedAs("applying");
  const refused = refusalCode(member.site, bundle, assigned.digest);
  // The site keeps its assignment, so that it starts by itself when the other bundle lets go.
  if (refused === "claimed") return assignedAndWaiting({ reason: "conflict" });
  if (refused !== undefined) return assignedAs("failed", refused);
  if (item === undefined || !isReportOf(item, assigned)) return runsAnotherVersion(item, assigned, obstacle);
  if (item.state === "failed" || item.state === "stuck") {
    const awaitsRetry = assigned.retry !== undefined && isPassing(obstacle);
    return awaitsRetry ? assignedAs("applying") : assignedAs("failed", failureOf(item, assigned));
  }
  const verdict = runsAssignedVersion(item, isReportValid(before, site, context));
  if (verdict.outcome === "succeeded" && !needsProof(context.run)) return verdict;
  const hold = isSuspended(site) ? waitForHold(site) : null;
  if (hold !== null) return assignedAndWaiting(hold);
  const why = verdict.outcome === "succeeded" && hasSafeguard(context.run, "untestedSites") ? whyUntested(item) : null;
  return why === null ? verdict : assignedAndWaiting({ reason: "untested", why });
}

/** In a rollback, and once the waves have passed, a healthy site is simply up to date. */
function needsProof(run: Run): boolean {
  return hasSafeguard(run, "suspendedSites") && run.revert === undefined && run.stage.kind !== "completed";
}

/**
 * A workload that somebody has scaled to zero is healthy with any Pods, and a query without data
 * passes with any version. Such a site must not help a wave to pass.
 */
function whyUntested({ scaled, checkWithoutData }: ReportItem): string | null {
  const stopped = scaled?.find(({ untested }) => untested);
  if (stopped !== undefined) return describeScaled(stopped);
  if (checkWithoutData === undefined) return null;
  return `the query of the check ${checkWithoutData} finds no data yet (if it needs none to pass, set \`allowNoData: true\`)`;
}

/** Returns true if the site will start by itself, such as after it has checked its images. */
function isPassing(obstacle: ReturnType<typeof obstacleOf>): boolean {
  return obstacle?.kind === "passes" && obstacle.reason !== "ended";
}

/** The site has not started the assigned version yet, or has given it up. */
function runsAnotherVersion(
  item: ReportItem | undefined,
  assigned: Assigned,
  obstacle: ReturnType<typeof obstacleOf>,
): SiteVerdict {
  const code = failureOf(item, assigned);
  // A retry that is still waiting to start has not failed yet.
  const hasFailed = obstacle === null || obstacle.reason === "ended" ? code !== null : obstacle.kind === "refuses";
  if (!hasFailed) return assignedAs("applying");
  const gaveUp = code !== null || obstacle?.reason === "failed-before";
  const hasRolledBack = gaveUp && item !== undefined && isSettled(item);
  return assignedAs(hasRolledBack ? "reverted" : "failed", code ?? obstacle?.code ?? null);
}

function runsAssignedVersion(item: ReportItem, isValid: boolean): SiteVerdict {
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

export function isReportValid(
  progress: SiteProgress,
  { member }: SiteState,
  { run, timeouts, now }: SiteContext,
): boolean {
  return !needsFreshReport(progress, run) || isFresh(member.site, timeouts.reportEvery, now);
}
