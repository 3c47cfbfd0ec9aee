import { expect, it } from "vitest";
import type { Assigned } from "../../../hub/fleet/site.ts";
import { siteState } from "../../../hub/rollout/facts/evidence.ts";
import type { SiteVerdict } from "../../../hub/rollout/model/site-progress.ts";
import { isSameTrouble } from "../../../hub/rollout/progress/unhealthy-before.ts";
import { shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import type { Report, ReportItem } from "../../../shared/contract/messages/report.ts";
import { digestOf, memberOf, reportOf, withReport } from "./samples.ts";
import { fleetAfter } from "./tables/events.ts";

const TILL = "apps/v1 Deployment shop/till";
const [V1, V2] = [shortenDigest(digestOf(1)), shortenDigest(digestOf(2))];
const SENT = fleetAfter("a opens, north completes v1, north names v2").site("a").state.sent as Assigned;
const FAILED = { digest: V2, code: "unhealthy" } as const;
const GAVE_UP: SiteVerdict = { outcome: "reverted", code: "unhealthy" };
const VERIFYING: SiteVerdict = { outcome: "verifying", code: null };

const onV2 = (item: Partial<ReportItem>) => reportOf({ digest: V2, unhealthy: TILL, ...item }, [1, 2]);
const healthy = (count: number) => ({ objects: { total: 2, healthy: count, drifted: 0 } });

it.each([
  ["what is unhealthy", onV2({ ...healthy(1), unhealthy: undefined }), VERIFYING],
  ["what has failed the version", explaining({ unhealthy: undefined }), GAVE_UP],
])("nothing follows from a short report that does not say %s", (_, body, verdict) => {
  const member = memberOf("a");
  const site = siteState({ ...member, site: { ...member.site, report: { body, at: 0, isShort: true } } }, "pos");
  expect(isSameTrouble({ digest: V1, workload: TILL, objects: 1 }, verdict, site, SENT)).toBe("unknown");
});

/** The site is on v1 again, and its report says why it has given a version up. */
function explaining(failure: object): Report {
  return reportOf({ failed: { ...FAILED, unhealthy: TILL, ...failure } }, [1, 2]);
}

it.each<[string, Report, SiteVerdict, boolean | "unknown"]>([
  ["the same workload is unhealthy with the new version", onV2(healthy(1)), VERIFYING, true],
  ["the site has succeeded", onV2(healthy(1)), { outcome: "succeeded", code: null }, false],
  ["all objects are healthy", onV2(healthy(2)), VERIFYING, false],
  ["the site has not counted its objects", onV2({}), VERIFYING, false],
  ["the site has lost its disk", { ...explaining({}), items: [] }, GAVE_UP, false],
  ["the same workload has failed the version", explaining({}), GAVE_UP, true],
  ["the site has timed out", explaining({}), { outcome: "timedOut", code: "unhealthy" }, false],
  ["the explanation is about another version", explaining({ digest: V1 }), GAVE_UP, "unknown"],
  ["no object has failed the version", explaining({ unhealthy: undefined }), GAVE_UP, false],
])("whether only the earlier trouble remains if %s", (_, report, verdict, expected) => {
  const site = siteState(withReport(memberOf("a"), report, 0), "pos");
  expect(isSameTrouble({ digest: V1, workload: TILL, objects: 1 }, verdict, site, SENT)).toBe(expected);
});

it.each([
  ["what is unhealthy", onV2({ ...healthy(1), unhealthy: undefined }), VERIFYING],
  ["what has failed the version", explaining({ unhealthy: undefined }), GAVE_UP],
])("nothing follows from a short report that does not say %s", (_, body, verdict) => {
  const member = memberOf("a");
  const site = siteState({ ...member, site: { ...member.site, report: { body, at: 0, isShort: true } } }, "pos");
  expect(isSameTrouble({ digest: V1, workload: TILL, objects: 1 }, verdict, site, SENT)).toBe("unknown");
});

it.each<[string, Report, SiteVerdict, boolean]>([
  ["the report names it in a field", onV2({ ...healthy(1), unhealthy: "check till" }), VERIFYING, true],
  ["the field names another check", onV2({ ...healthy(1), unhealthy: "check scale" }), VERIFYING, false],
  ["it has failed the version", reportOf({ failed: { ...FAILED, unhealthy: "check till" } }, [1, 2]), GAVE_UP, true],
  ["a workload has failed it", reportOf({ failed: { ...FAILED, unhealthy: TILL } }, [1, 2]), GAVE_UP, false],
])("whether only a check that failed before is in trouble if %s", (_, report, verdict, expected) => {
  const site = siteState(withReport(memberOf("a"), report, 0), "pos");
  expect(isSameTrouble({ digest: V1, workload: "check till", objects: 1 }, verdict, site, SENT)).toBe(expected);
});
