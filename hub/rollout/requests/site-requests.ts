import { isReportOf, type ReportItem } from "../../../shared/contract/messages/report.ts";
import { AppError } from "../../../shared/errors.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { recreateWarning } from "../../../shared/texts/verb-effect.ts";
import { obstacleOf } from "../../fleet/blocked.ts";
import { versionKey } from "../../fleet/commits.ts";
import type { Asked, Assigned, FleetMember, Site } from "../../fleet/site.ts";
import { type Desired, desiredVersion } from "../desired/desired-version.ts";
import { asServedByDrive } from "../desired/drive-outcome.ts";
import { ownerOf } from "../desired/membership.ts";
import { activePin } from "../desired/pin.ts";
import { lastKnownGood, restoresOlderValues } from "../desired/revert-destination.ts";
import { holdOfUrgentChange } from "../desired/wait-for-hold.ts";
import { isOfFleet, isPausing } from "../facts/blockers.ts";
import { type BundleFacts, lastRunOf, targetOf } from "../facts/bundle-facts.ts";
import {
  failureOf,
  hasAcknowledged,
  hasBegun,
  holdOfBundle,
  isVisited,
  itemOf,
  nextRetry,
  recordOfRun,
  refusalCode,
  type SiteState,
  siteState,
} from "../facts/evidence.ts";
import { isAboutRecords, keepsVersions } from "../model/purpose.ts";
import type { Run } from "../model/run.ts";
import { rolloutOf } from "../model/run-id.ts";
import { describePause } from "../status/reasons.ts";
import type { VersionObjects } from "./orphaned-objects.ts";
import { cannotUndoRecreate } from "./recreated-objects.ts";

/**
 * This file handles what people request for one bundle at one site. Each request becomes a fact
 * that `desiredVersion` reads.
 */

/**
 * Holds either the facts after a request with a message about its effect, or the reason why the
 * request is refused.
 */
export type Answer = { asked: Asked; message: string } | { refusal: string };

/**
 * Pins the site to the version to which a revert would roll it back. Throws `usage` if there is no
 * such version.
 */
export function revertSite(site: SiteState, facts: BundleFacts, versions: readonly VersionObjects[] = []): Answer {
  const { member, bundle, item, sent } = site;
  const refuse = (why: string) => new AppError("usage", `${member.id} cannot roll back ${bundle}: ${why}`);
  if (item === undefined) throw refuse("it does not run this bundle");
  const owner = ownerOf(site, facts);
  if (activePin(site) !== undefined) throw refuse("it is pinned already");
  if (sent !== undefined && versionKey(sent) !== versionKey(item)) {
    throw refuse("it does not run the version that it is assigned");
  }
  const held = holdOfUrgentChange(member.site, bundle);
  if (held !== null) throw refuse(`it is held: ${held}`);
  const run = owner?.run ?? lastRunOf(facts, rolloutOf(sent?.run ?? ""));
  const from = targetOf(item, sent, facts);
  if (run === undefined || from === undefined) throw refuse("no rollout selects it any more");
  const older = recordBefore(run, item, site, facts);
  const isForbidden = (older ?? 0) < (ownValue(member.recordFloors, bundle) ?? 0);
  const found =
    older !== undefined && older !== item.record && !isForbidden
      ? ({ kind: "rollback", target: from, record: older, isMigrated: false } as const)
      : lastKnownGood({ id: run.id, target: from }, item, site, facts);
  if (found.kind === "stays") throw refuse(found.why);
  const { target, record } = found;
  const warning = found.isMigrated ? "; warning: old programs now run on data that noReturn has migrated" : "";
  const values = restoresOlderValues(record, site)
    ? "; warning: that record has older values, and may have an old password"
    : "";
  const mayFail = cannotUndoRecreate(bundle, { member, to: target.digest }, versions);
  const [verb, recreate] = mayFail ? ["tries to roll", `; warning: ${recreateWarning(member.id)}`] : ["rolls", ""];
  return {
    asked: { pin: { run: run.id, from: versionKey(from), target, record, at: facts.now, term: facts.hub.term } },
    message: `${bundle} ${verb} back from ${from.version} to ${target.version} with site record ${record}${warning}${values}${recreate}`,
  };
}

/** Returns the record that the site had before this run, if the run brought it only a record. */
function recordBefore(run: Run, item: ReportItem, site: SiteState, facts: BundleFacts): number | undefined {
  const { member, bundle } = site;
  const { sent } = isVisited(site) ? siteState(asServedByDrive(member, facts), bundle) : site;
  const isOnlyRecord = keepsVersions(run)
    ? sent?.run === run.id
    : isAboutRecords(run) && versionKey(run.target) === versionKey(item);
  const planned = isOnlyRecord ? ownValue(run.plan.had, member.id) : undefined;
  if (planned === undefined || !isVisited(site)) return planned;
  // The plan knows only the reports that had arrived, and those on drives can take weeks.
  const earlier = ownValue(member.site.onDrives, bundle)?.findLast(
    (entry) => entry.run !== run.id && versionKey(entry) === versionKey(item),
  );
  return Math.max(planned, earlier?.record ?? 0);
}

/**
 * `retry` ends a pin, or retries a version that has failed. `redeploy` gives the site the same
 * version with its newest site record. Returns null if there is nothing to do for this bundle.
 */
export function askAgain(verb: "retry" | "redeploy", site: SiteState, facts: BundleFacts): Answer | null {
  const { member, bundle, item } = site;
  const { id } = member;
  const catchUp = verb === "retry" ? desiredVersion(site, facts, () => true).catchUp : null;
  if ((verb === "retry" && activePin(site) !== undefined) || catchUp?.waits?.reason === "pinned") {
    return { asked: {}, message: `${bundle} follows its rollout again` };
  }
  if (site.sent === undefined) return null;
  // The assignment may no longer name a stable version that failed before the candidate came.
  const givenUp = catchUp?.waits?.reason === "gave-up" ? catchUp.stable.run : undefined;
  const sent = givenUp ? { ...site.sent, ...givenUp.target, run: givenUp.id } : site.sent;
  // Only `redeploy` asks for values that were reverted.
  const run = verb === "retry" ? facts.runs.get(sent.run)?.run : undefined;
  const record = run === undefined ? member.record : recordOfRun(run, site);
  const isFailed = givenUp !== undefined || hasFailed(site, sent);
  const isDeployed = item?.state === "committed" && isReportOf(item, { ...sent, record });
  if (verb === "retry" ? !isFailed : isDeployed) return null;
  const reported = member.site.report?.body.record ?? 0;
  if (reported > member.record)
    return { refusal: `${id} has site record ${reported}, which this hub has not read yet` };
  // A retry allows one more attempt at a version that has failed, so it needs a failure.
  const isRetry = isFailed || hasFailed(site, { ...sent, record });
  const again = {
    run: sent.run,
    version: versionKey(sent),
    record,
    ...(isRetry && { retry: nextRetry(site, facts.now) }),
  };
  const asked = { ...site.asked, again };
  const desired = desiredVersion({ ...site, asked }, facts, () => true);
  const { revision } = desired;
  if (revision?.mayStart === true && revision.record === record && (!isRetry || revision.retry === again.retry)) {
    const wait = member.site.presence === "offline" ? "; the site is offline, and gets it when it connects" : "";
    return { asked, message: `${bundle} is assigned again with site record ${record}${wait}` };
  }
  return { refusal: whyNotAgain(desired, site, sent) };
}

function hasFailed({ member, bundle, item }: SiteState, assigned: Assigned): boolean {
  if (item?.state === "failed" || item?.state === "stuck" || failureOf(item, assigned) !== null) return true;
  if (obstacleOf(member.site, bundle, assigned)?.kind === "refuses") return true;
  return refusalCode(member.site, bundle, assigned.digest) !== undefined;
}

function whyNotAgain(desired: Desired, { member, bundle }: SiteState, sent: Assigned): string {
  const { catchUp } = desired;
  const [owner, waits] =
    catchUp?.stable.run.id === sent.run ? [catchUp.stable, catchUp.waits] : [desired.owner, desired.waits];
  const held = holdOfBundle(member.site, bundle);
  if (held !== null) return `${member.id} is held: ${held}`;
  const blocker = owner?.blockers.find(isPausing);
  if (owner === undefined || blocker === undefined) {
    return waits?.why ?? `${sent.run}, which assigned ${bundle} to ${member.id}, no longer gives it this version`;
  }
  const { id, rollout } = owner.run;
  if (isOfFleet(blocker)) return "the fleet is paused: see `skerry fleet status`";
  if (blocker.kind === "mirror") return `${id} is paused ${describePause(blocker.reason)}`;
  if (blocker.kind === "stopped") return `${id} is stopped ${describePause(blocker.reason)}`;
  return `${id} is paused: \`skerry rollout retry ${rollout} --reason TEXT\` tries its failed sites again, and ends the pause`;
}

/**
 * Ends a pin when the site's report shows that it has begun another version to which a run has
 * admitted it. Until then, the run may still withdraw that version.
 */
export function withEndedPins(site: Site, assigned: FleetMember["assigned"], runs: ReadonlyMap<string, Run>): Site {
  if (site.asked === undefined) return site;
  const asked = { ...site.asked };
  for (const [bundle, { pin, ...rest }] of Object.entries(site.asked)) {
    const sent = ownValue(assigned, bundle);
    if (pin === undefined || sent === undefined || sent.kind !== undefined) continue;
    const run = runs.get(sent.run);
    if (versionKey(sent) === pin.from || (run && keepsVersions(run))) continue;
    if (hasAcknowledged(site, sent) && hasBegun(itemOf(site, bundle), sent))
      asked[bundle] = { ...rest, pin: { ...pin, ended: true } };
  }
  return { ...site, asked };
}
