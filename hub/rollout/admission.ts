import { matchesLabels } from "../../shared/documents/label-selector.ts";
import {
  compareVersionOrder,
  durationMs,
  formatTimestamp,
  shortenDigest,
} from "../../shared/documents/schema-types.ts";
import { ownValue } from "../../shared/own-value.ts";
import { earliestStart } from "../../shared/verify/bundle.ts";
import type { Target } from "../common/waves/plan.ts";
import { compareVersions } from "../common/waves/version-order.ts";
import { commitsOf, isSameVersion, versionKey } from "../fleet/commits.ts";
import type { Assigned } from "../fleet/site.ts";
import { isStop } from "./blockers.ts";
import { type BundleFacts, type RunFacts, targetOf } from "./bundle-facts.ts";
import { completionsOf, type History, stopsReaching } from "./history.ts";
import { compareRunning, exclusion } from "./membership.ts";
import type { TakeSlot } from "./pace.ts";
import { unmetRequirementAt } from "./requirements.ts";
import type { Revision } from "./revision.ts";
import { lastGoodCommit } from "./rollback-plan.ts";
import { lastOpenedWave, plannedSites, type Run, rulesOf } from "./run.ts";
import {
  assignmentOfRun,
  failureOf,
  hasAcknowledged,
  hasBegun,
  holdOfBundle,
  isDownloading,
  isSent,
  originOf,
  requestFor,
  type SiteState,
  valuesSince,
  waitsAfterUpgrade,
} from "./sites/evidence.ts";
import { isReady, preparesFirst } from "./sites/readiness.ts";
import { takeoverWait } from "./takeover.ts";
import type { Wait } from "./wait.ts";

/** Returns the revision that the run gives the site, or the first reason why it gives none. */
export function admission(owner: RunFacts, site: SiteState, facts: BundleFacts, takeSlot: TakeSlot): Revision | Wait {
  const { run, windows, blockers } = owner;
  const { target, stage } = run;
  const { member, item } = site;
  const progress = run.sites.get(member.id);
  const excluded = exclusion(run, site, facts, progress);
  if (excluded !== null) return excluded;
  if (item === undefined && wasAhead(run, site, facts)) return { reason: "ahead" };
  if (progress === undefined) return { reason: "late" };
  // Even a stopped version, and even outside the window, is better than no application at all.
  const isFirstInstall = runsNothing(site, facts) && facts.history.rollouts.get(run.rollout)?.stable?.id === run.id;
  const isBlocked = isFirstInstall ? !blockers.every(isStop) : blockers.length > 0;
  if (waitsAfterUpgrade(site, run.id, target) && (isFirstInstall || !blockers.some(isStop)))
    return { reason: "upgrade" };
  if (isBlocked || stage.kind === "planned") return { reason: "blocked" };

  const request = requestFor(site, run.id, target);
  const own = assignmentOfRun(run, site);
  const retry = lastOf(
    progress.retriedAt ?? progress.askedAgain,
    request?.retry,
    own === undefined ? retryByStart(run, site) : own.retry,
  );
  const isAskedAgain = (retry ?? 0) > (own?.retry ?? 0) || (request?.record ?? 0) > (own?.record ?? 0);
  if (progress.outcome === "reverted" && !isAskedAgain) return { reason: "gave-up" };
  const hasBegunIt = own !== undefined && !isAskedAgain && hasBegun(item, own);
  const isMoved = item !== undefined && !hasBegunIt && request === undefined;
  if (run.catchUpPause !== undefined && isMoved) return { reason: "failures" };

  // This comes before the wave, so that people can approve all takeovers ahead of the first window.
  const takeover = takeoverWait(run, progress, site, facts);
  if (takeover !== null) return takeover;

  // A site that is still below the version of a return has to upgrade, and so waits for its wave.
  const skipsGates = run.isReturn && compareRunning(site, target, facts) >= 0 && hasProved(run, site, facts.history);
  if (progress.wave > lastOpenedWave(run) && !skipsGates) return { reason: "wave" };
  const needsDryRun = preparesFirst(run) && progress.assignedAt === null && progress.retriedAt === undefined;
  // A stopped run asks no site to prepare.
  if (needsDryRun && blockers.length === 0 && !isReady(run, progress, site)) return { reason: "not-ready" };
  if (holdOfBundle(member.site, target.bundle) !== null) return { reason: "held" };

  const ignoresWindows = skipsGates || isFirstInstall || request !== undefined || rulesOf(run).lane === "emergency";
  const closesAt = ignoresWindows ? Number.POSITIVE_INFINITY : windows.closesAt(member.labels);
  if (closesAt === null) return { reason: "deferred" };
  const deferred = item?.digest === shortenDigest(target.digest) ? null : signedWait(target, site, facts);
  if (deferred !== null) return deferred;

  const taken = own === undefined && !isAskedAgain ? takenUnreported(owner, site) : null;
  const isLate = stage.kind === "completed" && request === undefined && progress.retriedAt === undefined;
  const revision: Revision = {
    target,
    record: hasBegunIt ? own.record : (taken ?? (isLate ? completedRecord(run, site, facts) : member.record)),
    run: run.id,
    mayStart: true,
    mayGoDown: mayGoDown(run, site, facts.history),
    retry,
    startBefore: hasBegunIt || closesAt === Number.POSITIVE_INFINITY ? undefined : closesAt,
  };
  if (request !== undefined || hasBegunIt) return revision;
  return waitForPace(run, undefined, revision, site, facts, takeSlot) ?? revision;
}

/** A replaced machine gets back the higher version that its site had from another rollout. */
function wasAhead({ rollout, target }: Run, site: SiteState, facts: BundleFacts): boolean {
  const { sent } = site;
  const good = lastGoodCommit(site, facts);
  if (good === undefined || sent === undefined || originOf(versionKey(good), sent) === rollout) return false;
  return compareVersions(targetOf(good, sent, facts) ?? target, target) > 0;
}

/**
 * Returns true if the site has reported that it lacks the bundle, and is not a replaced machine
 * with a good version to get back.
 */
export function runsNothing(site: SiteState, facts: BundleFacts): boolean {
  return site.item === undefined && site.member.site.report !== null && lastGoodCommit(site, facts) === undefined;
}

/**
 * Returns the site record with which a site catches up to a completed run. Values that have not
 * passed the waves must not reach a late site first. Such a site keeps the record that it runs,
 * because an agent has only its newest record and those that it has used. A site that is new to the
 * rollout has no earlier values there.
 */
export function completedRecord(run: Run, site: SiteState, { history }: BundleFacts): number {
  const { member, item, bundle } = site;
  const changedAt = ownValue(member.site.valuesChangedAt, bundle) ?? 0;
  if (item === undefined || changedAt <= (history.rollouts.get(run.rollout)?.completedAt ?? 0)) return member.record;
  const isNew = (run.sites.indexOf(member.id) ?? Number.POSITIVE_INFINITY) >= plannedSites(run);
  const isForbidden = item.record < (ownValue(member.recordFloors, bundle) ?? 0);
  return (isNew || isForbidden) && !isSameVersion(item, run.target) ? member.record : item.record;
}

/**
 * Says whether the site may start the run's target after committing a version that was published
 * later. The site may have committed such a version of this rollout even if no report shows that.
 * It keeps that version if it is only to catch up, or to get a newer site record.
 */
export function mayGoDown(run: Run, { item }: SiteState, { rollouts }: History): boolean {
  const { rollout, target, catchUp, keepsVersions } = run;
  const isLater = (pair = target.pair) => compareVersionOrder(pair, target.pair) > 0;
  return isLater(item?.marks?.[0]) || (!catchUp && !keepsVersions && isLater(rollouts.get(rollout)?.lastPublished));
}

/**
 * Returns the site record with which a site took the version of a completed run, if the site's
 * report arrived only after it had lost the assignment. The site keeps that record, just as the
 * other sites keep theirs.
 */
function takenUnreported({ run, version }: RunFacts, { member, item }: SiteState): number | null {
  if (run.stage.kind !== "completed" || run.catchUp || item === undefined || versionKey(item) !== version) return null;
  return ownValue(run.plan.had, member.id) === undefined ? item.record : null;
}

/**
 * Returns true if the site has committed the version itself, or if a run with the version has
 * completed for a selector that matches the site. Neither counts while the version is stopped, or
 * if it would give the site new values.
 */
export function hasProved(
  { rollout, target }: Pick<Run, "rollout" | "target">,
  site: SiteState,
  history: History,
): boolean {
  const { member, item } = site;
  const version = versionKey(target);
  if (stopsReaching(history, version, rollout).length > 0 || (item !== undefined && item.record < valuesSince(site)))
    return false;
  return (
    commitsOf(member.site, target.bundle).some((commit) => versionKey(commit) === version) ||
    completionsOf(history, target).some(({ selector }) => selector && matchesLabels(selector, member.labels))
  );
}

/** The `start` command asks the sites at which the version had failed to try it once more. */
function retryByStart({ reason, target, startedAt }: Run, { item, member }: SiteState): number | undefined {
  return reason !== undefined && failureOf(item, { ...target, record: member.record }) !== null ? startedAt : undefined;
}

function lastOf(a: number | undefined, b: number | undefined, c: number | undefined): number | undefined {
  return a === undefined && b === undefined ? c : Math.max(a ?? 0, b ?? 0, c ?? 0);
}

/**
 * The hub waits for signed delays and required bundles itself. Otherwise the site would wait for
 * them, and then start outside its window and the run's pace.
 */
function signedWait(target: Target, { member }: SiteState, { hub, now }: BundleFacts): Wait | null {
  const until = target.delays === undefined ? null : earliestStart(target.delays, member, now);
  if (until !== null) {
    return { reason: "deferred", code: "rushed", why: `its signed delay ends at ${formatTimestamp(until)}`, until };
  }
  const unmet = unmetRequirementAt(member, target, hub);
  return unmet === null ? null : { reason: "deferred", code: "requires", why: unmet.why };
}

/**
 * Returns null if the site has a slot in the run's pace, or can take one. A site that falls silent
 * before it has accepted its assignment gives up its slot, and needs a new one when it reconnects.
 */
export function waitForPace(
  run: Run | undefined,
  kind: Assigned["kind"],
  revision: Revision,
  site: SiteState,
  { now }: BundleFacts,
  takeSlot: TakeSlot,
): Wait | null {
  const { member, sent } = site;
  const found = run?.sites.get(member.id);
  const progress = (found?.rollbackTo != null) === (kind === "rollback") ? found : undefined;
  const hasIt = isSent(revision, kind, site);
  // A site that once had the stable version needs a new slot to catch up to it again.
  const isAgain = run?.catchUp !== undefined && progress?.outcome === "succeeded" && !hasIt;
  const assignedAt = isAgain ? null : (progress?.assignedAt ?? null);
  if (run === undefined || rulesOf(run).pace === undefined)
    return hasIt || takeSlot !== null ? null : { reason: "pace" };
  const offlineAfter = durationMs(rulesOf(run).site.offlineAfter);
  const { heardAt, presence } = member.site;
  if (assignedAt === null) {
    if (progress?.outcome === "offline" && heardAt <= progress.since) return { reason: "offline" };
    // A disconnected site gets no slot, because it would start later than the slot allows for.
    const until = Math.max(heardAt, progress?.outcome === "pending" ? progress.since : 0) + offlineAfter;
    if (presence === "offline") return now < until ? { reason: "pace", until } : { reason: "offline" };
    return takeSlot?.(run) === true ? null : { reason: "pace" };
  }
  const isActive = hasIt && sent && (hasAcknowledged(member.site, sent) || isDownloading(member.site, sent.digest));
  const isSilent = now - Math.max(heardAt, assignedAt) >= offlineAfter;
  if (isSilent && !isActive) return { reason: "offline" };
  return hasIt || takeSlot !== null ? null : { reason: "pace" };
}
