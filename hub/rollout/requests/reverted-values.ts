/**
 * After a revert, the newest site records still have the reverted values. This file says which
 * sites keep an earlier record in the next run, so that a release does not bring the values back.
 */

import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { sealedValuesOf } from "../../../shared/contract/documents/site-secrets.ts";
import { ownValue } from "../../../shared/own-value.ts";
import type { KeptRecord, Plan, Target } from "../../../shared/waves/plan.ts";
import type { FleetMember } from "../../fleet/site.ts";
import { asServedByDrive } from "../desired/drive-outcome.ts";
import { activePin } from "../desired/pin.ts";
import type { BundleFacts } from "../facts/bundle-facts.ts";
import { itemOf, keptRecord, type SiteState, siteState, valuesSince } from "../facts/evidence.ts";
import { passedRecord } from "../facts/passed-record.ts";
import { isAboutRecords } from "../model/purpose.ts";
import type { Run } from "../model/run.ts";

/** `last` is the last run of the rollout. Returns undefined if the site has no reverted values. */
export function recordBeforeRevert(
  last: Run,
  site: SiteState,
  record: number | undefined = site.sent?.record ?? site.item?.record,
): KeptRecord | undefined {
  const { member, bundle } = site;
  const since = valuesSince(site);
  if (record === undefined || record >= since || !last.sites.has(member.id)) return undefined;
  if (record < (ownValue(member.recordFloors, bundle) ?? 0)) return undefined;
  const changedAt = ownValue(member.site.valuesChangedAt, bundle) ?? Number.POSITIVE_INFINITY;
  const wasReverted = changedAt <= Math.max(revertsValuesUntil(last), activePin(site)?.at ?? 0);
  return wasReverted || keptRecord(last, site) !== undefined ? { record, since } : undefined;
}

/** Returns the time up to which the changes of values were taken back with the run, or 0. */
function revertsValuesUntil(run: Run): number {
  const { revert, abort } = run;
  if (isAboutRecords(run)) return revert?.at ?? abort?.at ?? 0;
  return revert?.keepsValuesSince ?? revert?.at ?? 0;
}

/** Returns the plan of a run that follows `last`, with the earlier records that its sites keep. */
export function withKeptRecords(
  plan: Plan,
  { last, target }: { last: Run; target: Target },
  facts: BundleFacts,
  fleet: readonly FleetMember[],
): Plan {
  const kept = fleet.flatMap((member) => {
    if (member.site.valuesChangedAt === undefined) return [];
    const site = siteState(asServedByDrive(member, facts), target.bundle);
    const earlier = isServedByDrive(member, target.bundle)
      ? recordBeforeRevert(last, site, keptRecord(last, site) ?? passedRecord(member, last.rollout, facts))
      : recordBeforeRevert(last, site);
    return earlier === undefined || needsNewestRecord(target, site, facts) ? [] : [[member.id, earlier] as const];
  });
  return kept.length === 0 ? plan : { ...plan, kept: Object.fromEntries(kept) };
}

/** The reports of such a site may lack its last drives, which may have had the reverted values. */
function isServedByDrive({ site }: FleetMember, bundle: string): boolean {
  return site.onDrives !== undefined && (site.report?.imported === true || itemOf(site, bundle) === undefined);
}

/** An earlier record does not fit a version that has a new or changed variable for the site. */
function needsNewestRecord(
  { bundle, version }: Target,
  { member, item, sent }: SiteState,
  { hub }: BundleFacts,
): boolean {
  const newest = hub.records?.get(member.id)?.record;
  const running = hub.published.get(shortenDigest(sent?.digest ?? item?.digest ?? ""))?.version;
  const before = hub.bundles?.get(bundle)?.get(running ?? "");
  const after = hub.bundles?.get(bundle)?.get(version);
  if (newest === undefined || after === undefined) return false;
  const isNewSecret = (name: string): boolean =>
    after.secretVariables?.includes(name) === true && before?.secretVariables?.includes(name) !== true;
  const isChanged = (name: string): boolean => {
    const [old, next] = [before, after].map((each) => ownValue(each?.variables, name));
    return next !== undefined && (old === undefined || !equalJson(old, next, ["default"]));
  };
  const plain = Object.keys(ownValue(newest.values, bundle) ?? {});
  return plain.some(isChanged) || Object.keys(sealedValuesOf(newest, bundle)).some(isNewSecret);
}
