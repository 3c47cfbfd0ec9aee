import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import type { Report, ReportItem } from "../../../shared/contract/messages/report.ts";
import { isHealthy } from "../../../shared/contract/messages/report.ts";
import { ownValue } from "../../../shared/own-value.ts";
import type { FleetMember, Site } from "../../fleet/site.ts";
import { hasAcknowledged, itemOf } from "../facts/evidence.ts";

/**
 * A site is settled for a bundle if the bundle has no open run, and the site is healthy on the
 * version of a completed run. Most messages of a site are about one bundle or none, so its settled
 * bundles need not be evaluated again.
 *
 * The lists below name the fields that cannot unsettle a site. A change of any other field,
 * including one that is added later, has all bundles evaluated.
 */
const OF_MEMBER: (keyof FleetMember)[] = ["site", "assigned"];
const OF_SITE: (keyof Site)[] = [
  "report",
  "awaitsFirstReport",
  "boot",
  "boots",
  "commits",
  "connects",
  "earlierCrashes",
  "event",
  "healthyBefore",
  "heardAt",
  "missingSince",
  "offlineAt",
  "outages",
  "passwords",
  "presence",
  "restarts",
  "today",
  "trouble",
];
const OF_REPORT: (keyof Report)[] = ["items", "assignment", "at", "boot", "facts", "head", "network", "number"];
const OF_ITEM: (keyof ReportItem)[] = ["crashes", "healthyFor"];

/** Returns the bundles for which the site is still settled after this change, if it was before. */
export function untouchedBundles(before: FleetMember | undefined, after: FleetMember | undefined): string[] {
  if (before === undefined || after === undefined) return [];
  const report = after.site.report?.body;
  const isSame =
    equalJson(before, after, OF_MEMBER) &&
    equalJson(before.site, after.site, OF_SITE) &&
    before.site.report?.imported === after.site.report?.imported &&
    equalJson(before.site.report?.body, report, OF_REPORT);
  if (!isSame || report === undefined) return [];
  return report.items.map(({ bundle }) => bundle).filter((bundle) => isUntouched(bundle, before, after));
}

function isUntouched(bundle: string, before: FleetMember, { site, assigned }: FleetMember): boolean {
  const [item, sent] = [itemOf(site, bundle) as ReportItem, ownValue(assigned, bundle)];
  if (sent === undefined || sent !== ownValue(before.assigned, bundle) || !hasAcknowledged(site, sent)) return false;
  return isHealthy(item) && equalJson(itemOf(before.site, bundle), item, OF_ITEM);
}
