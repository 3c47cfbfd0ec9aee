import { matchesLabels } from "../../shared/documents/label-selector.ts";
import {
  compareVersionOrder,
  durationMs,
  formatTimestamp,
  shortenDigest,
} from "../../shared/documents/schema-types.ts";
import type { ErrorCode } from "../../shared/errors.ts";
import { ownValue } from "../../shared/own-value.ts";
import { earliestStart } from "../../shared/verify/bundle.ts";
import { ineligibleReason } from "../common/waves/eligibility.ts";
import type { Target } from "../common/waves/plan.ts";
import { commitsOf, versionKey } from "../fleet/commits.ts";
import type { Assigned } from "../fleet/site.ts";
import { type BundleFacts, contentOf, type RunFacts } from "./bundle-facts.ts";
import { completionsOf, type History } from "./history.ts";
import type { TakeSlot } from "./pace.ts";
import { unmetRequirementAt } from "./requirements.ts";
import type { Revision } from "./revision.ts";
import { isStopped, isUnderWay, lastOpenedWave, type Run } from "./run.ts";
import { rolloutOf } from "./run-id.ts";
import {
  assignmentOfRun,
  failureOf,
  hasAcknowledged,
  hasBegun,
  holdOfBundle,
  isDownloading,
  isSent,
  requestFor,
  type SiteState,
  valuesSince,
} from "./sites/evidence.ts";
import { isReady, preparesFirst } from "./sites/readiness.ts";
import type { SiteProgress } from "./sites/site-progress.ts";

/** Says why a site does not get a version at the moment. */
export interface Wait {
  reason:
    | "pinned"
    | "skipped"
    | "ineligible"
    | "ahead"
    | "blocked"
    | "gave-up"
    | "wave"
    | "not-ready"
    | "held"
    | "deferred"
    | "offline"
    | "pace";
  code?: ErrorCode;
  /** Explains the wait to people if the reason and the code do not say enough. */
  why?: string;
  /** Says when the wait ends, if it only depends on time. */
  until?: number;
}

/**
 * Returns the run that decides what a site runs. Among the runs whose file selects the site, this
 * is the one that began last. However, a run that is under way keeps the sites that it has updated,
 * and a stopped run keeps only those sites.
 */
export function ownerOf(site: SiteState, facts: BundleFacts): RunFacts | undefined {
  const { member, sent } = site;
  const selecting = facts.current.filter(({ run }) => run.sites.has(member.id));
  if (selecting.length < 2) return selecting[0];
  const hasSent = ({ run }: RunFacts) => sent !== undefined && rolloutOf(sent.run) === run.rollout;
  const possible = selecting.filter(
    (each) => exclusion(each.run, site, facts) === null && (!isStopped(each.run) || hasSent(each)),
  );
  return possible.find(({ run }) => run.id === sent?.run && isUnderWay(run)) ?? possible[0] ?? selecting[0];
}

/** Returns the revision that the run gives the site, or the first reason why it gives none. */
export function admission(owner: RunFacts, site: SiteState, facts: BundleFacts, takeSlot: TakeSlot): Revision | Wait {
  const { run, windows } = owner;
  const { target, stage } = run;
  const { member, item } = site;
  const progress = run.sites.get(member.id) as SiteProgress;
  const excluded = exclusion(run, site, facts);
  if (excluded !== null) return excluded;
  if (owner.blockers.length > 0 || stage.kind === "planned") return { reason: "blocked" };

  const request = requestFor(site, run.id, target);
  const own = assignmentOfRun(run, site);
  const retry = lastOf(
    progress.retriedAt ?? progress.askedAgain,
    request?.retry,
    own === undefined ? retryByStart(run, site) : own.retry,
  );
  const isAskedAgain = (retry ?? 0) > (own?.retry ?? 0) || (request?.record ?? 0) > (own?.record ?? 0);
  if (progress.outcome === "reverted" && !isAskedAgain) return { reason: "gave-up" };

  const skipsGates = run.back && isOnItsWayDown(run, site, facts.history) && hasProved(target, site, facts.history);
  if (progress.wave > lastOpenedWave(run) && !skipsGates) return { reason: "wave" };
  const needsDryRun = preparesFirst(run) && progress.assignedAt === null && progress.retriedAt === undefined;
  if (needsDryRun && !isReady(run, progress, site)) return { reason: "not-ready" };
  if (holdOfBundle(member.site, target.bundle) !== null) return { reason: "held" };

  const ignoresWindows = skipsGates || request !== undefined || run.spec.lane === "emergency";
  const closesAt = ignoresWindows ? Number.POSITIVE_INFINITY : windows.closesAt(member.labels);
  if (closesAt === null) return { reason: "deferred" };
  const deferred = item?.digest === shortenDigest(target.digest) ? null : signedWait(target, site, facts);
  if (deferred !== null) return deferred;

  // An agent keeps only the newest site record and the records that it has used.
  const hasBegunIt = own !== undefined && !isAskedAgain && hasBegun(item, own);
  const taken = own === undefined && !isAskedAgain ? takenUnreported(owner, site) : null;
  const revision: Revision = {
    target,
    record: hasBegunIt ? own.record : (taken ?? member.record),
    run: run.id,
    mayStart: true,
    mayGoDown: mayGoDown(run, site, facts.history),
    retry,
    startBefore: hasBegunIt || closesAt === Number.POSITIVE_INFINITY ? undefined : closesAt,
  };
  if (request !== undefined || hasBegunIt) return revision;
  return waitForPace(run, undefined, revision, site, facts, takeSlot) ?? revision;
}

/**
 * Says whether the site may downgrade to the run's target. The site may have committed a higher
 * version of this rollout even if no report shows that.
 */
export function mayGoDown({ rollout, target }: Run, { item }: SiteState, { rollouts }: History): boolean {
  const isHigher = (pair = target.pair) => compareVersionOrder(pair, target.pair) > 0;
  return isHigher(rollouts.get(rollout)?.highest) || isHigher(item?.marks?.[0]);
}

/**
 * Returns the site record with which a site took the version of a completed run, if the site's
 * report arrived only after it had lost the assignment. The site keeps that record, just as the
 * other sites keep theirs.
 */
function takenUnreported({ run, version }: RunFacts, { member, item }: SiteState): number | null {
  if (run.stage.kind !== "completed" || item === undefined || versionKey(item) !== version) return null;
  return ownValue(run.plan.had, member.id) === undefined ? item.record : null;
}

/** Returns the reason why the run cannot include the site at all, or null if it can. */
export function exclusion(run: Run, site: SiteState, facts: BundleFacts): Wait | null {
  const { member } = site;
  if (run.sites.get(member.id)?.outcome === "skipped") return { reason: "skipped" };
  const ineligible = ineligibleReason(member, run.target);
  if (ineligible !== null) return { reason: "ineligible", ...ineligible };
  if (!matchesLabels(run.spec.sites, member.labels)) {
    return { reason: "ineligible", code: "record", why: "the rollout no longer selects its labels" };
  }
  return isAhead(run, site, facts) ? { reason: "ahead" } : null;
}

/** Returns true if the site keeps a newer version from another rollout or from a USB drive. */
function isAhead({ rollout, target }: Run, { item, sent }: SiteState, { hub, history }: BundleFacts): boolean {
  if (item === undefined || target.digest.startsWith(item.digest)) return false;
  const running =
    (history.lastRuns.get(versionKey(item))?.target ?? contentOf(item.digest, hub))?.pair ?? item.marks?.[0];
  if (running === undefined || compareVersionOrder(running, target.pair) <= 0) return false;
  if (sent !== undefined && rolloutOf(sent.run) !== rollout) return true;
  return compareVersionOrder(running, history.rollouts.get(rollout)?.highest ?? target.pair) > 0;
}

/**
 * Returns true if the site has committed the version itself, or if a run with the version has
 * completed for a selector that matches the site. Neither counts while the version is stopped, or
 * if it would give the site new values.
 */
export function hasProved(target: Target, site: SiteState, history: History): boolean {
  const { member, item } = site;
  const version = versionKey(target);
  if (history.stops.has(version) || (item !== undefined && item.record < valuesSince(site))) return false;
  return (
    commitsOf(member.site, target.bundle).some((commit) => versionKey(commit) === version) ||
    completionsOf(history, target).some(({ selector }) => selector && matchesLabels(selector, member.labels))
  );
}

/**
 * A site that is still below the version of a return has to upgrade to it, and so waits for its
 * wave.
 */
function isOnItsWayDown({ target }: Run, { item }: SiteState, history: History): boolean {
  if (item === undefined) return false;
  const running = history.lastRuns.get(versionKey(item))?.target.pair ?? item.marks?.[0];
  return running !== undefined && compareVersionOrder(running, target.pair) >= 0;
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
 * before it has accepted its assignment gives up its slot, and needs a new slot when it returns.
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
  const progress = (found?.returnTo != null) === (kind === "return") ? found : undefined;
  const assignedAt = progress?.assignedAt ?? null;
  const hasIt = isSent(revision, kind, site);
  if (run?.spec.pace === undefined) return hasIt || takeSlot !== null ? null : { reason: "pace" };
  const offlineAfter = durationMs(run.spec.site.offlineAfter);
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
