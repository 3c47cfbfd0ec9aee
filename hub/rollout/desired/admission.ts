import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import {
  compareVersionOrder,
  formatTimestamp,
  shortenDigest,
} from "../../../shared/contract/documents/schema-types.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { earliestStart } from "../../../shared/verify/bundle.ts";
import { compareVersions } from "../../../shared/version-order.ts";
import { commitsOf, isSameVersion, versionKey } from "../../fleet/commits.ts";
import type { Asked, Assigned } from "../../fleet/site.ts";
import { type Blocker, isStop } from "../facts/blockers.ts";
import { type BundleFacts, contentOf, type RunFacts, targetOf } from "../facts/bundle-facts.ts";
import { isReady, preparesFirst } from "../facts/dry-run.ts";
import {
  assignmentOfRun,
  failureOf,
  getsNewValues,
  hasBegun,
  originOf,
  recordOfRun,
  requestFor,
  type SiteState,
  valuesSince,
  waitsAfterUpgrade,
} from "../facts/evidence.ts";
import { completionsOf, type History, stopsReaching } from "../facts/history.ts";
import { mayRunKeptVersion } from "../facts/newer-versions.ts";
import { passedRecord } from "../facts/passed-record.ts";
import { hasSafeguard, isRollbackRun, keepsVersions } from "../model/purpose.ts";
import type { Revision } from "../model/revision.ts";
import {
  isFinal,
  lastOpenedWave,
  openWave,
  plannedSites,
  type Run,
  rulesOf,
  servesOnlyLateSites,
} from "../model/run.ts";
import type { SiteProgress } from "../model/site-progress.ts";
import type { Wait } from "../model/wait.ts";
import { compareRunning, exclusion, isOriginOf, lacksBundle } from "./membership.ts";
import type { TakeSlot } from "./pace.ts";
import { unmetRequirementAt } from "./requirements.ts";
import { lastGoodCommit } from "./revert-destination.ts";
import { waitForStep } from "./steps.ts";
import { urgentWaitForHold, waitForHold } from "./wait-for-hold.ts";
import { waitForOwner } from "./wait-for-owner.ts";
import { waitForPace } from "./wait-for-pace.ts";
import { takeoverWait } from "./wait-for-takeover.ts";

/** Holds what the checks of a run's admission know about one of its sites. */
interface Applicant {
  owner: RunFacts;
  site: SiteState;
  facts: BundleFacts;
  progress: SiteProgress;
  /** This is the assignment with which the run has already given the site its version. */
  own: Assigned | undefined;
  /** This is a person's `site retry` or `site redeploy`. */
  request: Asked["again"];
  /** Identifies the newest request to try the version again, whichever command made it. */
  retry: number | undefined;
  /** Is true if a person has asked for something that `own` does not contain yet. */
  isAskedAgain: boolean;
  /** This is `own` if the site has begun it, and nobody has asked again since. */
  begun: Assigned | undefined;
  /** Is true if the site runs nothing, and the run has the stable version. */
  isFirstInstall: boolean;
  /**
   * Is true if a rollback run takes the site down to a proven version, which needs no wave or
   * window.
   */
  skipsGates: boolean;
}

/** Returns the revision that the run gives the site, or the first reason why it gives none. */
export function admission(owner: RunFacts, site: SiteState, facts: BundleFacts, takeSlot: TakeSlot): Revision | Wait {
  const { run } = owner;
  const progress = run.sites.get(site.member.id);
  const excluded = exclusion(run, site, facts, progress) ?? checkNotAhead(run, site, facts);
  if (excluded !== null) return excluded;
  if (progress === undefined) return { reason: rulesOf(run).late === "ignore" ? "late-ignored" : "late" };
  const applicant = applicantOf(owner, progress, site, facts);
  const wait =
    checkHubUpgrade(applicant) ??
    checkNotBlocked(applicant) ??
    checkNotGivenUp(applicant) ??
    checkCatchUpNotPaused(applicant) ??
    // This comes before the wave, so that people can approve all takeovers ahead of the first
    // window.
    takeoverWait(run, progress, site, facts) ??
    checkNeedsNoStep(applicant) ??
    checkWaveOpen(applicant) ??
    checkRunsNoKeptVersion(applicant) ??
    checkNotSuspect(applicant) ??
    (site.asOffer === undefined ? checkMoment(applicant) : checkNotHeld(applicant));
  if (wait !== null) return wait;
  const revision = revisionFor(applicant);
  // The pace is checked last, because the check uses up a slot.
  const needsSlot = applicant.request === undefined && applicant.begun === undefined;
  return (needsSlot ? waitForPace(run, undefined, revision, site, facts, takeSlot) : null) ?? revision;
}

/** These checks do not ask whether the site gets the version, but whether it starts now. */
function checkMoment(applicant: Applicant): Wait | null {
  return (
    checkPrepared(applicant) ??
    checkNotHeld(applicant) ??
    checkWindowOpen(applicant) ??
    checkSignedConditions(applicant)
  );
}

function applicantOf(owner: RunFacts, progress: SiteProgress, site: SiteState, facts: BundleFacts): Applicant {
  const { run } = owner;
  const { history } = facts;
  const request = requestFor(site, run.id, run.target);
  const own = assignmentOfRun(run, site);
  const retry = lastOf(
    progress.retriedAt ?? progress.askedAgain,
    request?.retry,
    own === undefined ? retryByStart(run, site) : own.retry,
  );
  const isAskedAgain = (retry ?? 0) > (own?.retry ?? 0) || (request?.record ?? 0) > (own?.record ?? 0);
  const begun = own !== undefined && !isAskedAgain && hasBegun(site.item, own) ? own : undefined;
  const isFirstInstall = owner.isStable && runsNothing(site, facts);
  // A site that is still below the version of a rollback run has to upgrade, and so waits for its
  // wave.
  const skipsGates =
    !hasSafeguard(run, "waves") && compareRunning(site, run.target, facts) >= 0 && hasProved(run, site, history);
  return { owner, site, facts, progress, own, request, retry, isAskedAgain, begun, isFirstInstall, skipsGates };
}

function checkNotAhead(run: Run, site: SiteState, facts: BundleFacts): Wait | null {
  return site.item === undefined && wasAhead(run, site, facts) ? { reason: "ahead" } : null;
}

/** A site that has not answered would take the hotfix before the hub learns what it runs. */
function checkRunsNoKeptVersion({ owner: { run }, site, facts }: Applicant): Wait | null {
  return mayRunKeptVersion(run, site, facts)
    ? { reason: "other-update", why: "it may have begun a newer version" }
    : null;
}

/** A person must first allow a move that the previous hub would not have made. */
function checkHubUpgrade({ owner: { run, blockers }, site, isFirstInstall }: Applicant): Wait | null {
  if (!waitsAfterUpgrade(site, run.id, run.target)) return null;
  return isFirstInstall || !blockers.some(isStop) ? { reason: "upgrade" } : null;
}

/** Even a stopped version is better than no application at all. */
function checkNotBlocked({ owner: { run, blockers: all }, site, isFirstInstall }: Applicant): Wait | null {
  // A wave that has only sites with drives pauses for lack of reports, which must not stop a drive.
  const blockers = site.asOffer === "drive" ? all.filter((blocker) => !isForLackOfSites(blocker)) : all;
  const isBlocked = isFirstInstall ? !blockers.every(isStop) : blockers.length > 0;
  return isBlocked || run.stage.kind === "planned" ? { reason: "blocked" } : null;
}

function isForLackOfSites({ reason }: Blocker): boolean {
  return reason.kind === "no-sites";
}

function checkNotGivenUp({ progress, isAskedAgain }: Applicant): Wait | null {
  return progress.outcome === "reverted" && !isAskedAgain ? { reason: "gave-up" } : null;
}

/** The pause concerns only the sites that would leave a version without a person's request. */
function checkCatchUpNotPaused({ owner: { run }, site, facts, begun, request }: Applicant): Wait | null {
  const wouldMove = !lacksBundle(site, facts) && begun === undefined && request === undefined;
  return run.lateSites.pause !== null && wouldMove ? { reason: "failures" } : null;
}

/**
 * A site begins its steps when its wave opens. With `prepare` it begins at once, because it cannot
 * pass the dry run before it meets `from`. An offer is about the version at the end of the steps.
 */
function checkNeedsNoStep(applicant: Applicant): Wait | null {
  const { owner, site, facts } = applicant;
  if (site.asOffer !== undefined) return null;
  return preparesFirst(owner.run) || checkWaveOpen(applicant) === null ? waitForStep(owner.run, site, facts) : null;
}

function checkWaveOpen({ owner: { run }, progress, skipsGates }: Applicant): Wait | null {
  return progress.wave > lastOpenedWave(run) && !skipsGates ? { reason: "wave" } : null;
}

/**
 * The sites that the comparison counts keep their assignment, so that the hold cannot end its own
 * cause. And the version may be the fix for a site that an earlier run has left in trouble.
 */
function checkNotSuspect({ owner: { run }, site, progress, begun, request }: Applicant): Wait | null {
  if (run.suspicion === undefined || openWave(run) === null) return null;
  const hasIt = begun !== undefined || progress.updatedAt !== undefined;
  const hasBroken = site.member.site.outages?.some(({ wasNeverHealthy }) => !wasNeverHealthy) === true;
  const isInTrouble = run.suspicion.isInherited === true || hasBroken;
  const needsFix = progress.exposedAt !== undefined && !progress.isSecondTry && isInTrouble;
  return hasIt || needsFix || request !== undefined ? null : { reason: "wave" };
}

function checkPrepared(applicant: Applicant): Wait | null {
  const { owner, site, progress, begun } = applicant;
  const { run, blockers } = owner;
  const isFirstTry = progress.assignedAt === null && progress.retriedAt === undefined;
  // A stopped run asks no site to prepare.
  const needsDryRun = preparesFirst(run) && isFirstTry && blockers.length === 0;
  if (site.member.site.report?.body.owner !== undefined)
    return begun === undefined ? waitForOwner(revisionFor(applicant), site, needsDryRun) : null;
  return needsDryRun && !isReady(run, progress, site) ? { reason: "not-ready" } : null;
}

function checkNotHeld({ owner: { run }, site }: Applicant): Wait | null {
  const isUrgent = isRollbackRun(run) || rulesOf(run).lane === "emergency";
  return isUrgent ? urgentWaitForHold(site) : waitForHold(site);
}

function checkWindowOpen(applicant: Applicant): Wait | null {
  return windowClosesAt(applicant) === null ? { reason: "window" } : null;
}

/** Returns null if the site's window is closed, and infinity if no window applies to the site. */
function windowClosesAt({ owner, site, skipsGates, isFirstInstall, request }: Applicant): number | null {
  const { lane } = rulesOf(owner.run);
  const ignoresWindows = skipsGates || isFirstInstall || request !== undefined || lane === "emergency";
  return ignoresWindows ? Number.POSITIVE_INFINITY : owner.windows.closesAt(site.member.labels);
}

/**
 * The hub waits for signed delays and required bundles itself. Otherwise the site would wait for
 * them, and then start outside its window and the run's pace.
 */
function checkSignedConditions({ owner, site: { member, item }, facts: { hub, now } }: Applicant): Wait | null {
  const { target } = owner.run;
  if (item?.digest === shortenDigest(target.digest)) return null;
  const until = target.delays === undefined ? null : earliestStart(target.delays, member, now);
  if (until !== null) {
    return { reason: "signed-delay", why: `its signed delay ends at ${formatTimestamp(until)}`, until };
  }
  const unmet = unmetRequirementAt(member, target, hub);
  return unmet === null ? null : { reason: "required-bundle", why: unmet.why };
}

function revisionFor(applicant: Applicant): Revision {
  const { owner, site, facts, retry, begun } = applicant;
  const { run } = owner;
  const record = begun?.record ?? recordToStartWith(applicant);
  // A site may have the version before it is assigned, for example from a USB drive.
  const hasIt = !applicant.isAskedAgain && hasBegun(site.item, { ...run.target, record });
  const closesAt = begun === undefined && !hasIt ? windowClosesAt(applicant) : null;
  return {
    target: run.target,
    record,
    run: run.id,
    mayStart: true,
    mayGoDown: mayGoDown(run, site, facts),
    retry,
    startBefore: closesAt === null || closesAt === Number.POSITIVE_INFINITY ? undefined : closesAt,
  };
}

function recordToStartWith({ owner, site, facts, progress, own, request, isAskedAgain }: Applicant): number {
  const { run } = owner;
  const taken = own === undefined && !isAskedAgain ? takenUnreported(owner, site) : null;
  const isLate = run.stage.kind === "completed" && request === undefined && progress.retriedAt === undefined;
  if (taken !== null || isLate) return taken ?? completedRecord(run, site, facts);
  return (request?.record ?? 0) >= valuesSince(site) ? site.member.record : recordOfRun(run, site);
}

/** A replaced machine gets back the higher version that its site had from another rollout. */
function wasAhead(run: Run, site: SiteState, facts: BundleFacts): boolean {
  const [{ target }, { sent }] = [run, site];
  const good = lastGoodCommit(site, facts);
  if (good === undefined || sent === undefined || isOriginOf(run, originOf(versionKey(good), sent), site, facts))
    return false;
  return compareVersions(targetOf(good, sent, facts) ?? target, target) > 0;
}

/**
 * Returns true if the site has reported that it lacks the bundle, and is not a replaced machine
 * with a good version to get back.
 */
export function runsNothing(site: SiteState, facts: BundleFacts): boolean {
  return lacksBundle(site, facts) && site.member.site.report !== null && lastGoodCommit(site, facts) === undefined;
}

/**
 * Returns the site record with which a site catches up to a completed run. Values that have not
 * passed the waves must not reach a late site first. Such a site keeps the record that it runs,
 * because an agent has only its newest record and those that it has used. Only a drive can bring
 * another one. A site that is new to the rollout has no earlier values there.
 */
export function completedRecord(run: Run, site: SiteState, facts: BundleFacts): number {
  const { history } = facts;
  const { member, item, bundle } = site;
  const changedAt = ownValue(member.site.valuesChangedAt, bundle) ?? 0;
  if (item === undefined || lacksBundle(site, facts)) return member.record;
  if (changedAt <= (history.rollouts.get(run.rollout)?.completedAt ?? 0)) return recordOfRun(run, site);
  if (site.asOffer === "drive" && staysOpenForDrives(run)) return recordOfRun(run, site);
  const isNew = (run.sites.indexOf(member.id) ?? Number.POSITIVE_INFINITY) >= plannedSites(run);
  const isForbidden = item.record < (ownValue(member.recordFloors, bundle) ?? 0);
  if ((isNew || isForbidden) && !isSameVersion(item, run.target)) return member.record;
  return Math.max(item.record, (site.asOffer === "drive" && passedRecord(member, run.rollout, facts)) || 0);
}

/**
 * A run whose sites are all served by drive completes by itself, before any of them is visited.
 * No gate could judge new values there, so they need no further run.
 */
function staysOpenForDrives(run: Run): boolean {
  if (isFinal(run) || run.promotedWaves.includes(lastOpenedWave(run))) return false;
  return [...run.sites].every(([, { outcome }]) => outcome === "ineligible" || outcome === "skipped");
}

/**
 * Says whether the site may start the run's target after committing a version that was published
 * later. The site may have committed such a version of this rollout even if no report shows that.
 * It keeps that version if it is only to catch up, or to get a newer site record.
 */
export function mayGoDown(run: Run, { member, item }: SiteState, { history, hub }: BundleFacts): boolean {
  const { rollout, target } = run;
  const isLater = (pair = target.pair) => compareVersionOrder(pair, target.pair) > 0;
  if (isLater(item?.marks?.[0])) return true;
  const isOfFile = !servesOnlyLateSites(run) && !keepsVersions(run);
  if (isOfFile && isLater(history.rollouts.get(rollout)?.lastPublished)) return true;
  // An empty machine reports no marks, but its cluster still has those of a version that it left.
  const commits = item === undefined ? commitsOf(member.site, target.bundle) : [];
  const pairs = commits.map(({ digest }) => contentOf(digest, hub)?.pair);
  return pairs.some(isLater) && !isLater(pairs.at(-1));
}

/**
 * Returns the site record with which a site took the version of a completed run, if the site's
 * report arrived only after it had lost the assignment. The site keeps that record, just as the
 * other sites keep theirs.
 */
function takenUnreported({ run, version }: RunFacts, site: SiteState): number | null {
  const { member, item } = site;
  // The values may have changed between the last drive and the end of the run.
  if (site.asOffer === "drive" && (item?.record ?? 0) < valuesSince(site)) return null;
  if (run.stage.kind !== "completed" || servesOnlyLateSites(run) || item === undefined || versionKey(item) !== version)
    return null;
  return ownValue(run.plan.had, member.id) === undefined ? item.record : null;
}

/**
 * Returns true if the site has committed the version itself, or if a run with the version has
 * completed for a selector that matches the site. Neither counts while the version is stopped, or
 * if the run would give the site new values. Reverted values that the run leaves out are not new.
 */
export function hasProved(
  run: Pick<Run, "rollout" | "target" | "plan" | "startedAt">,
  site: SiteState,
  history: History,
): boolean {
  return hasProvedVersion(run, site, history) && !getsNewValues(run, site);
}

/** Is like `hasProved`, but does not look at the site's values. */
export function hasProvedVersion(
  { rollout, target }: Pick<Run, "rollout" | "target">,
  { member }: SiteState,
  history: History,
): boolean {
  const version = versionKey(target);
  if (stopsReaching(history, version, rollout).length > 0) return false;
  return (
    commitsOf(member.site, target.bundle).some((commit) => versionKey(commit) === version) ||
    completionsOf(history, target).some(({ selector }) => selector && matchesLabels(selector, member.labels))
  );
}

/**
 * The `start` command asks the sites at which the version had failed to try it once more. A report
 * names only the last failure, so a site that lacks the version may have failed with it earlier.
 */
export function retryByStart({ reason, target, startedAt }: Run, { item, member }: SiteState): number | undefined {
  if (reason === undefined || item?.failed === undefined) return undefined;
  const mayHaveFailed = !isSameVersion(item, target) || failureOf(item, { ...target, record: member.record }) !== null;
  return mayHaveFailed ? startedAt : undefined;
}

function lastOf(a: number | undefined, b: number | undefined, c: number | undefined): number | undefined {
  return a === undefined && b === undefined ? c : Math.max(a ?? 0, b ?? 0, c ?? 0);
}
