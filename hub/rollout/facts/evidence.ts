import { compareVersionOrder, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { isReportOf, isSettled, type ReportItem } from "../../../shared/contract/messages/report.ts";
import { describeSuspensions, suspensionsOf } from "../../../shared/contract/messages/suspension.ts";
import type { ErrorCode } from "../../../shared/errors.ts";
import { ownValue } from "../../../shared/own-value.ts";
import { cloneProblem } from "../../fleet/clones.ts";
import { commitsOf, isSameVersion, versionKey } from "../../fleet/commits.ts";
import type { Asked, Assigned, FleetMember, Site, SiteOrder } from "../../fleet/site.ts";
import { keepsVersions } from "../model/purpose.ts";
import type { Revision } from "../model/revision.ts";
import type { Run } from "../model/run.ts";
import { rolloutOf } from "../model/run-id.ts";

/** This file collects the stored facts about one bundle at one site, and says what they prove. */
export interface SiteState {
  member: FleetMember;
  bundle: string;
  /** This is the bundle's item in the site's last report. */
  item: ReportItem | undefined;
  /** This is the assignment that the hub last sent to the site. */
  sent: Assigned | undefined;
  asked: Asked | undefined;
  /** This is set only for the question what the hub would offer. See `offeredVersion`. */
  asOffer?: "owner" | "drive";
  /** This is set only for the question whether the site may start a step to another version. */
  asStep?: true;
}

export function siteState(member: FleetMember, bundle: string): SiteState {
  const { site, assigned } = member;
  return {
    member,
    bundle,
    item: itemOf(site, bundle),
    sent: ownValue(assigned, bundle),
    asked: ownValue(site.asked, bundle),
  };
}

export function itemOf(site: Site, bundle: string): ReportItem | undefined {
  return site.report?.body.items.find((item) => item.bundle === bundle);
}

/** Returns true if the site's newest report came on a USB drive, and so proves nothing. */
export function isVisited({ member, asOffer }: SiteState): boolean {
  return member.site.report?.imported === true && asOffer !== "drive";
}

export function isUpdating({ state }: ReportItem): boolean {
  return state === "applying" || state === "verifying";
}

/** Returns true if the site runs the assigned revision, is installing it, or has tried it. */
export function hasBegun(
  item: ReportItem | undefined,
  assigned: Pick<Assigned, "digest" | "values" | "record">,
): boolean {
  return item !== undefined && (isReportOf(item, assigned) || failureOf(item, assigned) !== null);
}

/** Returns the number of the oldest site record that has the bundle's newest values. */
export function valuesSince({ member, bundle }: Pick<SiteState, "member" | "bundle">): number {
  return Math.max(ownValue(member.site.valuesSince, bundle) ?? 0, ownValue(member.recordFloors, bundle) ?? 0);
}

type RunWithPlan = Pick<Run, "plan" | "startedAt">;
type SiteOfBundle = Pick<SiteState, "member" | "bundle">;

/**
 * Returns the earlier record that the site keeps in this run, because its newest values were
 * reverted. That ends when a person changes its values or labels, or gives it the newest record.
 */
export function keptRecord({ plan, startedAt }: RunWithPlan, site: SiteOfBundle): number | undefined {
  const { member, bundle } = site;
  const kept = ownValue(plan.kept, member.id);
  if (kept === undefined || kept.since !== valuesSince(site)) return undefined;
  // A machine that has lost its disk has only the newest record.
  if (itemOf(member.site, bundle) === undefined) return undefined;
  const { sameLabels } = member.site;
  const labelsSince = sameLabels?.to === member.record ? sameLabels.from : member.record;
  const sent = ownValue(member.assigned, bundle);
  const hasNewest = sent !== undefined && sent.at >= startedAt && sent.record >= kept.since;
  return labelsSince > kept.since || hasNewest ? undefined : kept.record;
}

/** Returns the record that the run gives the site. */
export function recordOfRun(run: RunWithPlan, site: SiteOfBundle): number {
  return keptRecord(run, site) ?? site.member.record;
}

/** Returns the number of the oldest site record that has the values that the run gives the site. */
export function valuesOfRunSince(run: RunWithPlan, site: SiteOfBundle): number {
  return keptRecord(run, site) ?? valuesSince(site);
}

export function getsNewValues(run: RunWithPlan & Pick<Run, "target">, site: SiteState): boolean {
  const { item } = site;
  return item !== undefined && item.record < valuesOfRunSince(run, site) && !hasOldValuesBack(run, site);
}

/**
 * Returns true if the site's newest record has values again that the site runs, or has had with the
 * run's version. A revert in Git makes a new site record, but its values are the old ones.
 */
export function hasOldValuesBack({ target }: Pick<Run, "target">, { member, bundle, item }: SiteState): boolean {
  const same = ownValue(member.site.earlierValues, bundle)?.filter(({ areBack }) => areBack) ?? [];
  if (same.length === 0) return false;
  const withVersion = commitsOf(member.site, bundle).filter((commit) => isSameVersion(commit, target));
  const records = [item, ...withVersion].flatMap((each) => each?.record ?? []);
  return same.some(({ from, until }) => records.some((record) => from <= record && record < until));
}

/**
 * Returns the assignment with which the run gave the site its target. While the run is rolling, an
 * assignment with older values does not count.
 */
export function assignmentOfRun(run: Run, site: SiteState): Assigned | undefined {
  const [{ id, target, stage }, { sent }] = [run, site];
  if (sent?.run !== id || sent.kind !== undefined || (sent.digest !== target.digest && !keepsVersions(run)))
    return undefined;
  return stage.kind === "rolling" && sent.record < valuesOfRunSince(run, site) ? undefined : sent;
}

/**
 * Returns true if the site was already sent this revision with this kind, and so needs no new
 * assignment.
 */
export function isSent(revision: Revision, kind: Assigned["kind"], { sent, item }: SiteState): boolean {
  const { target, record, run, retry = 0 } = revision;
  if (sent === undefined || sent.run !== run || sent.kind !== kind || sent.record !== record) return false;
  if (sent.digest !== target.digest || sent.values !== target.values || retry > (sent.retry ?? 0)) return false;
  return sent.ended === undefined || hasBegun(item, sent);
}

/** Returns the rollout from which the site took this version, which is a `versionKey`. */
export function originOf(version: string, sent: Assigned): string {
  return ownValue(sent.origins, version) ?? rolloutOf(sent.run);
}

/** Returns true if the site's assignment comes from a run of this rollout. */
export function isSentBy(rollout: string, { sent }: SiteState): boolean {
  return sent !== undefined && rolloutOf(sent.run) === rollout;
}

/**
 * Returns true if a person must first allow this move, which the previous hub would not have made.
 */
export function waitsAfterUpgrade(
  { asked }: SiteState,
  run: string,
  version: { digest: string; values: string },
): boolean {
  return asked?.upgrade?.run === run && asked.upgrade.version === versionKey(version);
}

/** Returns the `site retry` or `site redeploy` that a person requested for this version and run. */
export function requestFor(
  { asked }: SiteState,
  run: string,
  version: { digest: string; values: string },
): Asked["again"] {
  return asked?.again?.run === run && asked.again.version === versionKey(version) ? asked.again : undefined;
}

/**
 * Says why the site is held, or returns null if it is not. People can hold a site locally or from
 * the hub, and a cloned site is held too.
 */
export function holdReason(site: Site): string | null {
  const { hold, laterHolds = [], report } = site;
  const held = cloneProblem(site) ?? report?.body.held;
  if (hold === undefined) return held ?? null;
  const atHub = [hold, ...laterHolds].map(({ who, reason }) => `${reason} (${who}, at the hub)`);
  return [...atHub, ...(held === undefined ? [] : [held])].join("; ");
}

/**
 * Describes the hold or suspension that keeps the site from getting another version of this bundle.
 */
export function holdOfBundle(site: Site, bundle: string): string | null {
  return holdReason(site) ?? describeSuspensions(suspensionsOf(site.report?.body, bundle));
}

/**
 * Returns true while people may change the bundle by hand, so that its health says nothing about
 * the version. An update or rollback that is under way finishes before a suspension takes effect.
 */
export function isSuspended({ member, bundle, item }: SiteState): boolean {
  return item !== undefined && isSettled(item) && suspensionsOf(member.site.report?.body, bundle).length > 0;
}

/** Returns true if the site is waiting for this version's images. `digest` is the full digest. */
export function isDownloading({ report }: Site, digest: string): boolean {
  return (
    report?.body.images?.some((entry) => entry.state === "downloading" && entry.digest === shortenDigest(digest)) ??
    false
  );
}

/**
 * Returns true if the site has the set that introduced this assignment, or a later set. A site that
 * is still downloading images does not count: it has changed nothing yet, so a pause or the end of
 * a window still keeps it from starting.
 */
export function hasAcknowledged(site: Site, assigned: Assigned): boolean {
  if (isDownloading(site, assigned.digest)) return false;
  const acknowledged = site.report?.body.assignment;
  return acknowledged !== undefined && compareVersionOrder(acknowledged, assigned.introduced) >= 0;
}

/** Returns what a person has asked of this site alone, as long as the site has not taken it up. */
export function queuedOrder({ site, assigned }: FleetMember, bundle: string): SiteOrder | undefined {
  const order = ownValue(site.orders, bundle);
  const sent = ownValue(assigned, bundle);
  if (order === undefined || sent === undefined || hasAcknowledged(site, sent)) return undefined;
  return compareVersionOrder(order.set, sent.introduced) === 0 ? order : undefined;
}

export function isFresh(site: Site, reportEveryMs: number, now: number): boolean {
  return now <= freshUntil(site, reportEveryMs);
}

/** Two reports may be lost before the last received report counts as too old. */
export function freshUntil({ report }: Site, reportEveryMs: number): number {
  return report === null ? Number.NEGATIVE_INFINITY : report.at + 3 * reportEveryMs;
}

/**
 * Returns the code with which the site refuses this content, if it does. `digest` is the full
 * digest.
 */
export function refusalCode({ report }: Site, bundle: string, digest: string): ErrorCode | undefined {
  const short = shortenDigest(digest);
  return report?.body.refused?.find((refusal) => refusal.bundle === bundle && refusal.digest === short)?.code;
}

/** Returns the code with which the site gave up the assigned version, or null if it did not. */
export function failureOf(
  item: ReportItem | undefined,
  { digest, values, record }: Pick<Assigned, "digest" | "values" | "record">,
): ErrorCode | null {
  const failed = item?.failed;
  if (failed === undefined || failed.digest !== shortenDigest(digest)) return null;
  const isSame = (failed.values ?? "") === values && (failed.record ?? record) === record;
  return isSame ? failed.code : null;
}

/**
 * Returns a time that identifies a new retry. It is higher than the last retry's, even if the clock
 * went back.
 */
export function nextRetry({ sent, asked }: SiteState, now: number): number {
  return Math.max(now, (sent?.retry ?? 0) + 1, (asked?.again?.retry ?? 0) + 1);
}
