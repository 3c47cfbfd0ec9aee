/** This file says what the hub assigns to a site that gets no other version. */

import { compareVersionOrder, type VersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import { isReportOf, type ReportItem } from "../../../shared/contract/messages/report.ts";
import { ineligibleReason } from "../../../shared/waves/eligibility.ts";
import { commitsOf, isSameVersion, versionKey } from "../../fleet/commits.ts";
import type { Commit } from "../../fleet/site.ts";
import { isOfFleet } from "../facts/blockers.ts";
import { type BundleFacts, contentOf, type RunFacts, targetOf } from "../facts/bundle-facts.ts";
import { holdOfBundle, isUpdating, originOf, requestFor, type SiteState, valuesSince } from "../facts/evidence.ts";
import type { Revision } from "../model/revision.ts";
import { isStopped, type Run } from "../model/run.ts";
import { rolloutOf } from "../model/run-id.ts";
import type { Wait } from "../model/wait.ts";
import { unmetRequirementAt } from "./requirements.ts";
import { lastGoodCommit, waitsAfterRestore } from "./revert-destination.ts";
import { waitForHold } from "./wait-for-hold.ts";

/**
 * Returns the revision that the site has or is installing, or null if the hub cannot name it.
 * `serving` is the run that would give the site a version.
 */
export function presentRevision(site: SiteState, serving: RunFacts | undefined, facts: BundleFacts): Revision | null {
  const { item, sent } = site;
  if (item === undefined) return forEmptyMachine(site, facts);
  if (isUpdating(item)) {
    const isRollingBack = sent?.kind === "rollback" && sent.ended === undefined && isReportOf(item, sent);
    const mayStart = isRollingBack && !isReportFromBackup(site, facts);
    return knownRevision(item, { record: item.record, mayStart }, site, facts);
  }
  // The assignment keeps naming a version that has failed, so that people see which one is wanted.
  if (sent !== undefined && sent.run === serving?.run.id && hasFailedIn(serving.run, site) && !isReportOf(item, sent)) {
    return knownRevision(sent, { record: sent.record, mayStart: false }, site, facts);
  }
  const request = sent && requestFor(site, sent.run, item);
  const record = request && requestedRecord(request.record, item, site);
  if (record !== undefined && whyNoRedeploy(site, serving, facts) === null)
    return knownRevision(item, { record, mayStart: true, retry: request?.retry }, site, facts);
  return knownRevision(item, { record: item.record, mayStart: isConfirmed(item, site, facts) }, site, facts);
}

/** A site can download only its newest record. Values that came after the request need a wave. */
function requestedRecord(requested: number, item: ReportItem, site: SiteState): number | undefined {
  if (requested <= item.record) return requested === item.record ? requested : undefined;
  return requested >= valuesSince(site) ? site.member.record : undefined;
}

function hasFailedIn(run: Run, { member }: SiteState): boolean {
  const outcome = run.sites.get(member.id)?.outcome;
  return !isStopped(run) && (outcome === "failed" || outcome === "reverted");
}

/**
 * Returns the reason why a site that stays on its version cannot get a newer site record, or null
 * if it can.
 */
function whyNoRedeploy(site: SiteState, owner: RunFacts | undefined, { hub }: BundleFacts): Wait | null {
  const hold = waitForHold(site);
  if (hold !== null) return hold;
  if (owner === undefined) return hub.fleetPauses.length > 0 || hub.restored !== null ? { reason: "blocked" } : null;
  const isItsVersion = isSameVersion(site.item, owner.run.target);
  const isBlocked = owner.blockers.some(
    (blocker) => isOfFleet(blocker) || blocker.kind === "restore" || (isItsVersion && OWN_PAUSES.has(blocker.kind)),
  );
  return isBlocked ? { reason: "blocked" } : null;
}

const OWN_PAUSES: ReadonlySet<string> = new Set(["person", "gate", "file"]);

/**
 * A machine that has lost its disk or replaces another machine gets its site's last known good
 * version. If the site had stayed on a reverted version, the machine gets that version only if
 * another bundle at the site requires it.
 */
function forEmptyMachine(site: SiteState, facts: BundleFacts): Revision | null {
  const { member, bundle, sent } = site;
  const good = lastGoodCommit(site, facts);
  if (good === undefined || sent === undefined) return null;
  const content = contentOf(good.digest, facts.hub);
  const isTooOld = content !== undefined && unmetRequirementAt(member, content, facts.hub)?.neededBy !== undefined;
  const commit = (isTooOld ? commitsOf(member.site, bundle).at(-1) : undefined) ?? good;
  const target = targetOf(commit, sent, facts);
  const isRefused = target === undefined || ineligibleReason(member, target) !== null;
  const isHeld = holdOfBundle(member.site, bundle) !== null || waitsAfterRestore(site, facts);
  return knownRevision(commit, { record: member.record, mayStart: !isRefused && !isHeld }, site, facts);
}

/**
 * Returns true if the site certainly runs what it has reported. If the hub sent it another version,
 * the site may have started that version without a report, and assigning the old version would then
 * roll it back.
 */
function isConfirmed(item: ReportItem, site: SiteState, facts: BundleFacts): boolean {
  const { member, sent } = site;
  const acknowledged: VersionOrder = member.site.report?.body.assignment ?? [1, 0];
  if (sent === undefined || !isReportOf(item, sent) || isReportFromBackup(site, facts)) return false;
  const isOver = item.state === "failed" || item.state === "stuck";
  return !isOver && (sent.ended === undefined || compareVersionOrder(acknowledged, sent.ended) >= 0);
}

/** A restored hub has the report of its backup, and the site may run another version by now. */
function isReportFromBackup({ member }: SiteState, { hub }: BundleFacts): boolean {
  return (member.site.report?.body.assignment?.[0] ?? 1) < hub.term;
}

/**
 * Builds the revision for a version that the site has or had. Returns null if none of the site's
 * rollouts has had that version.
 */
function knownRevision(
  version: Commit,
  { record, mayStart, retry }: Pick<Revision, "record" | "mayStart" | "retry">,
  { member, sent }: SiteState,
  facts: BundleFacts,
): Revision | null {
  if (sent === undefined) return null;
  const key = versionKey(version);
  const runOf = (rollout: string) => facts.history.rollouts.get(rollout)?.versions.get(key)?.id;
  const ofOthers = () => facts.current.find(({ run }) => run.sites.has(member.id) && runOf(run.rollout))?.run.rollout;
  const run =
    versionKey(sent) === key
      ? sent.run
      : (runOf(rolloutOf(sent.run)) ?? runOf(originOf(key, sent)) ?? runOf(ofOthers() ?? ""));
  const target = targetOf(version, sent, facts);
  if (run === undefined || target === undefined) return null;
  const latest = facts.history.rollouts.get(rolloutOf(sent.run))?.lastPublished ?? target.pair;
  return { target, record, run, mayStart, retry, mayGoDown: compareVersionOrder(latest, target.pair) > 0 };
}
