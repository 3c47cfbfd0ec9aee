import { expect, it } from "vitest";
import type { Assigned } from "../../../hub/fleet/site.ts";
import { siteState } from "../../../hub/rollout/facts/evidence.ts";
import type { SiteVerdict } from "../../../hub/rollout/model/site-progress.ts";
import { isSameTrouble } from "../../../hub/rollout/progress/unhealthy-before.ts";
import { shortenDigest } from "../../../shared/documents/schema-types.ts";
import type { Report, ReportItem } from "../../../shared/messages/report.ts";
import { digestOf, memberOf, reportOf, withReport } from "./samples.ts";
import { fleetAfter } from "./tables/events.ts";

const TILL = "apps/v1 Deployment shop/till";
const [V1, V2] = [shortenDigest(digestOf(1)), shortenDigest(digestOf(2))];
const SENT = fleetAfter("a opens, north completes v1, north names v2").site("a").state.sent as Assigned;
const GAVE_UP: SiteVerdict = { outcome: "reverted", code: "unhealthy" };
const VERIFYING: SiteVerdict = { outcome: "verifying", code: null };

const onV2 = (item: Partial<ReportItem>) =>
  reportOf({ digest: V2, waitingOn: `${TILL}: 0 of 1 ready`, ...item }, [1, 2]);
const healthy = (count: number) => ({ objects: { total: 2, healthy: count, drifted: 0 } });

/** The site is on v1 again, and its report says why it does not start a version. */
function explaining(entry: object): Report {
  const blocked = { bundle: "pos", digest: V2, reason: "failed-before", message: `${TILL} keeps crashing` } as const;
  return { ...reportOf({}, [1, 2]), blocked: [{ ...blocked, ...entry }] };
}

it.each<[string, Report, SiteVerdict, boolean | "unknown"]>([
  ["the same workload is unhealthy with the new version", onV2(healthy(1)), VERIFYING, true],
  ["the site has succeeded", onV2(healthy(1)), { outcome: "succeeded", code: null }, false],
  ["all objects are healthy", onV2(healthy(2)), VERIFYING, false],
  ["the site has not counted its objects", onV2({}), VERIFYING, false],
  ["the site has lost its disk", { ...explaining({}), items: [] }, GAVE_UP, false],
  ["the event was lost, and a report explains the failure", explaining({}), GAVE_UP, true],
  ["the site has timed out", explaining({}), { outcome: "timedOut", code: "unhealthy" }, false],
  ["the explanation is about another version", explaining({ digest: V1 }), GAVE_UP, "unknown"],
  ["the explanation is about another bundle", explaining({ bundle: "base" }), GAVE_UP, "unknown"],
  ["the message explains something else than a failure", explaining({ reason: "held" }), GAVE_UP, "unknown"],
])("whether only the earlier trouble remains if %s", (_, report, verdict, expected) => {
  const site = siteState(withReport(memberOf("a"), report, 0), "pos");
  expect(isSameTrouble({ digest: V1, workload: TILL, objects: 1 }, verdict, site, SENT)).toBe(expected);
});

const FAILED = { digest: V2, code: "unhealthy" } as const;

it.each<[string, Report, SiteVerdict, boolean]>([
  ["the report names it in a field", onV2({ ...healthy(1), unhealthy: "check till" }), VERIFYING, true],
  ["the field names another check", onV2({ ...healthy(1), unhealthy: "check scale" }), VERIFYING, false],
  ["it has failed the version", reportOf({ failed: { ...FAILED, unhealthy: "check till" } }, [1, 2]), GAVE_UP, true],
  ["a workload has failed it", reportOf({ failed: { ...FAILED, unhealthy: TILL } }, [1, 2]), GAVE_UP, false],
  ["an older agent reports it", onV2({ ...healthy(1), waitingOn: "check till fails: 500" }), VERIFYING, true],
  ["it has failed the version there", explaining({ message: "too late: check till fails: 500" }), GAVE_UP, true],
])("whether only a check that failed before is in trouble if %s", (_, report, verdict, expected) => {
  const site = siteState(withReport(memberOf("a"), report, 0), "pos");
  expect(isSameTrouble({ digest: V1, workload: "check till", objects: 1 }, verdict, site, SENT)).toBe(expected);
});
