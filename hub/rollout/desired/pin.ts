import { ownValue } from "../../../shared/own-value.ts";
import { isSameVersion, versionKey } from "../../fleet/commits.ts";
import type { Pin } from "../../fleet/site.ts";
import { type BundleFacts, isFromBackup, lastRunOf } from "../facts/bundle-facts.ts";
import { requestFor, type SiteState } from "../facts/evidence.ts";
import { keepsVersions } from "../model/purpose.ts";
import type { Revision } from "../model/revision.ts";
import { rolloutOf } from "../model/run-id.ts";
import { usableRecord } from "./revert-destination.ts";
import { holdOfUrgentChange } from "./wait-for-hold.ts";

export function activePin({ asked }: SiteState): Pin | undefined {
  return asked?.pin?.ended ? undefined : asked?.pin;
}

/** Returns null while a hold or a restore keeps the site on its current version. */
export function pinnedRevision(pin: Pin, site: SiteState, facts: BundleFacts): Revision | null {
  const { member, bundle } = site;
  if (holdOfUrgentChange(member.site, bundle) !== null || isFromBackup(pin.term, rolloutOf(pin.run), facts))
    return null;
  const { target, run } = pin;
  const request = requestFor(site, run, target);
  const record = Math.max(request?.record ?? 0, pinnedRecord(pin, site, facts));
  return { target, record, run, mayStart: true, mayGoDown: true, retry: request?.retry };
}

/**
 * A pinned site keeps the newer site record that a run has brought, unless that run is reverted.
 */
function pinnedRecord(pin: Pin, site: SiteState, facts: BundleFacts): number {
  const { member, item } = site;
  if (item === undefined) return member.record;
  const last = lastRunOf(facts, rolloutOf(pin.run));
  const older = last?.revert && keepsVersions(last) ? ownValue(last.plan.had, member.id) : undefined;
  return usableRecord(hasReachedPin(pin, site) ? (older ?? item.record) : pin.record, pin.run, pin.target, site);
}

/**
 * A pin that only takes back a site record is never reached, so that no newer record replaces it.
 */
export function hasReachedPin({ from, target }: Pin, { item }: SiteState): boolean {
  return isSameVersion(item, target) && versionKey(target) !== from;
}
