/**
 * The run that completed a rollout's stable version keeps serving the sites that missed it, even
 * after a newer run has superseded it. This file says which sites those are, and `admission` says
 * when they start.
 */

import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { isSettled } from "../../../shared/contract/messages/report.ts";
import { exceeds, tolerableUnhealthy } from "../../../shared/waves/percent.ts";
import { isSameVersion, versionKey } from "../../fleet/commits.ts";
import { type BundleFacts, lastRunOf, newestOfFile, type RunFacts } from "../facts/bundle-facts.ts";
import { assignmentOfRun, isUpdating, originOf, requestFor, type SiteState, valuesSince } from "../facts/evidence.ts";
import { comesAfter } from "../facts/lineage.ts";
import type { RolloutRecord } from "../facts/rollout-record.ts";
import type { LateResults, SiteCounts } from "../facts/site-counts.ts";
import { allOf } from "../model/reason.ts";
import {
  isFinal,
  isUnderWay,
  type Run,
  rulesOf,
  type SiteRules,
  servesOnlyLateSites,
  withLateSites,
} from "../model/run.ts";
import type { Wait } from "../model/wait.ts";
import { completedRecord, runsNothing } from "./admission.ts";
import { compareRunning, isOriginOf, lacksBundle, selects, stableRunFor } from "./membership.ts";
import { rolloutWithStep } from "./steps.ts";

/** Returns the superseded or inherited run whose stable version the site lacks, if there is one. */
export function missedRun(owner: RunFacts, site: SiteState, facts: BundleFacts): RunFacts | undefined {
  const stable = asServing(stableRunFor(owner.run.rollout, site, facts)?.id, owner, facts);
  return stable !== undefined && lacksRevision(stable.run, site, facts) ? stable : undefined;
}

/**
 * Returns the run that gives the site its next step. Returns undefined while the site installs
 * something else, and until the run is loaded and has the rules of today's file.
 */
export function runOfStep({ step }: Wait, owner: RunFacts, site: SiteState, facts: BundleFacts): RunFacts | undefined {
  const serving = asServing(step, owner, facts);
  if (serving === undefined || (isFinal(serving.run) && !servesOnlyLateSites(serving.run))) return undefined;
  const { item } = site;
  return item !== undefined && isUpdating(item) && !isSameVersion(item, serving.run.target) ? undefined : serving;
}

/** Returns the completed run with this id as it serves the owner's sites, if it does. */
function asServing(id: string | undefined, owner: RunFacts, facts: BundleFacts): RunFacts | undefined {
  const completed = facts.runs.get(id ?? "");
  if (completed === undefined) return undefined;
  if (completed.run.rollout === owner.run.rollout) return servesOnlyLateSites(completed.run) ? completed : undefined;
  // The parts of a split file share the run, but each has its own windows, and is resumed alone.
  const restores = owner.blockers.filter(({ kind }) => kind === "restore");
  return { ...completed, isStable: true, windows: owner.windows, blockers: [...completed.blockers, ...restores] };
}

function lacksRevision(run: Run, site: SiteState, facts: BundleFacts): boolean {
  const { member, item } = site;
  // A replaced machine gets its site's last known good version first.
  if (item === undefined) return runsNothing(site, facts);
  if (!isSameVersion(item, run.target)) return !isUpdating(item);
  if (!isSettled(item)) return assignmentOfRun(run, site) !== undefined;
  // The site may have missed a run that only brought new values in its site record.
  if (item.record >= valuesSince(site)) return false;
  if (site.asOffer !== "drive" && run.sites.get(member.id)?.outcome === "succeeded") return false;
  return completedRecord(run, site, facts) > item.record;
}

/** Returns the reason why the site does not catch up to the stable version, or null if it does. */
export function whyNoCatchUp(
  { run, version }: RunFacts,
  owner: RunFacts,
  site: SiteState,
  facts: BundleFacts,
): Wait | null {
  const { item, asked } = site;
  if (asked?.pin?.from === version) return { reason: "pinned" };
  if (item === undefined || (isSameVersion(item, run.target) && !isSettled(item))) return null;
  if (!lacksBundle(site, facts)) {
    // A site that is served by drive cannot wait, because its next visit may be months away.
    if (site.asOffer !== "drive" && hasCandidate(newestOfFile(owner.rollout, facts))) return { reason: "candidate" };
    if (hasLaterVersion(run, owner.run, site, facts)) return { reason: "ahead" };
  }
  return checkNotGivenUp(run, site);
}

/** Returns the reason why the site does not take this step, or null if it does. */
export function whyNoStep({ run, version }: RunFacts, site: SiteState): Wait | null {
  if (site.asked?.pin?.from === version) return { reason: "pinned" };
  return isSameVersion(site.item, run.target) ? null : checkNotGivenUp(run, site);
}

function checkNotGivenUp(run: Run, site: SiteState): Wait | null {
  const failed = site.item?.failed;
  const hasGivenUp =
    run.sites.get(site.member.id)?.outcome === "reverted" ||
    (failed !== undefined && isSameVersion({ digest: failed.digest, values: failed.values ?? "" }, run.target));
  return hasGivenUp && requestFor(site, run.id, run.target) === undefined ? { reason: "gave-up" } : null;
}

/**
 * A candidate that is under way or aborted may be the fix for the stable version. One that has
 * waited is no fix. It follows each completion at once, so a site with a closed window would
 * otherwise miss every version.
 */
function hasCandidate({ stage, revert, abort, hasWaited }: Run): boolean {
  return abort !== undefined || (revert === undefined && stage.kind !== "completed" && hasWaited === undefined);
}

/**
 * A site never goes down to catch up. It also keeps what a later run has given it, as long as the
 * rollout of that run selects the site.
 */
function hasLaterVersion(stable: Run, owner: Run, site: SiteState, facts: BundleFacts): boolean {
  const { item, sent } = site;
  const order = compareRunning(site, stable.target, facts);
  if (order > 0 || sent === undefined) return order > 0;
  const rollout = originOf(versionKey(sent), sent);
  const { rollouts } = facts.history;
  if (isOriginOf(owner, rollout, site, facts)) {
    // The site may have taken later values without a report, after which it was sent the old ones.
    const givenBy = rollouts.get(owner.rollout)?.versions.get(versionKey(item ?? sent)) ?? stable;
    return order === 0 && givenBy.target.values !== stable.target.values && comesAfter(givenBy, stable.id);
  }
  const other = lastRunOf(facts, rollout);
  return (
    other !== undefined && selects(other, site) && (rollouts.get(other.rollout)?.begunAt ?? 0) > (stable.begunAt ?? 0)
  );
}

/**
 * Returns a rollout in which the run's version is stable: its own, or one that has inherited it.
 */
export function rolloutWithStable({ id }: Run, { current }: BundleFacts): RolloutRecord | undefined {
  return current.find(({ rollout }) => rollout.stables.some((each) => each.id === id))?.rollout;
}

/**
 * Gives a superseded or aborted run the rules of today's file while its version is the stable one,
 * or while it serves as a step. Returns null if nothing changes.
 */
export function followFile(run: Run, facts: BundleFacts): Run | null {
  const asStep = () => (servesOnlyLateSites(run) ? rolloutWithStep(run, facts) : undefined);
  return withRulesOf(isFinal(run) ? (rolloutWithStable(run, facts) ?? asStep()) : undefined, run, facts);
}

/**
 * The run of an earlier version serves only while a site needs it as a step, so that it can leave
 * the hub's memory afterwards. Returns null if nothing changes.
 */
export function followSteps(run: Run, isNeeded: boolean, facts: BundleFacts): Run | null {
  if (isNeeded === servesOnlyLateSites(run) || !isFinal(run) || rolloutWithStable(run, facts)) return null;
  return withRulesOf(isNeeded ? rolloutWithStep(run, facts) : undefined, run, facts);
}

function withRulesOf(rollout: RolloutRecord | undefined, run: Run, facts: BundleFacts): Run | null {
  const newest = rollout && newestOfFile(rollout, facts);
  if (newest === undefined) return servesOnlyLateSites(run) ? withLateSites(run, { rules: null }) : null;
  const { windows, pace, prepare, failure, site, late } = newest.spec;
  // A site prepares only one version at a time, and the gates of the candidate wait for its answer.
  const isPreparing = isUnderWay(newest) && newest.revert === undefined;
  const optional = { ...(windows && { windows }), ...(pace && { pace }), ...(prepare && !isPreparing && { prepare }) };
  const rules: SiteRules = { failure, site, late, ...optional };
  return equalJson(run.lateSites.rules, rules) ? null : withLateSites(run, { rules });
}

/**
 * Pauses the catching up while more than `failure.over` of the sites that finished after the run's
 * completion have failed. The share is taken of at least `minSample` sites. Returns null if nothing
 * changes.
 */
export function judgeLateSites(run: Run, counts: SiteCounts): Run | null {
  const { over, minSample } = rulesOf(run).failure;
  const { failed, ended } = withoutExcused(counts.lateResults(), run);
  const { pause } = run.lateSites;
  // If the last wave tolerates a failure, so do the sites that come after it.
  const tolerated = Math.min(1, run.plan.waves.at(-1)?.toleratedFailures ?? 0);
  const isTooMany = failed.length > tolerated && exceeds(failed.length, over, Math.max(ended, minSample));
  if (isTooMany === (pause !== null) || pause?.kind === "crashes") return null;
  const wave = run.plan.waves.at(-1)?.name as string;
  const verdict = { kind: "failures", wave, sites: allOf(failed), ended, over } as const;
  return withLateSites(run, { pause: isTooMany ? { kind: "gate", verdict } : null });
}

/** As in a wave, a few sites do not count if only that fails which was unhealthy there before. */
function withoutExcused({ failed, ended }: LateResults, { sites }: Run): LateResults {
  const excusable = failed.filter(({ site }) => sites.get(site)?.isExcusable);
  const excused = new Set(excusable.slice(0, tolerableUnhealthy(ended)));
  return { failed: failed.filter((each) => !excused.has(each)), ended: ended - excused.size };
}
