import { expect, it } from "vitest";
import { applyMessage, newSite } from "../../../hub/fleet/apply-message.ts";
import { importReport } from "../../../hub/fleet/import-report.ts";
import type { Site } from "../../../hub/fleet/site.ts";
import type { Report, ReportItem } from "../../../shared/contract/messages/report.ts";
import { digestOf, reportOf } from "../rollout/samples.ts";

const V2 = digestOf(2).slice(0, 32);
const TILL = "apps/v1 Deployment shop/till";
const network = { transport: "websocket", keepalive: { seconds: 45, reason: "default" } } as const;
const DRY_RUN = { bundle: "web", digest: V2, values: "", record: 1, diff: V2 };
const ITEM = { objects: { total: 2, healthy: 1, drifted: 0 }, failed: { digest: V2, code: "unhealthy" } } as const;

/** This is all that an agent of 0.12.0 says before the hub has announced its version. */
const SHORT: Report = { ...reportOf(ITEM, [1, 1]), prepared: [DRY_RUN] };

const DETAILS: Partial<ReportItem> = {
  failed: { ...ITEM.failed, unhealthy: TILL, isLate: true },
  unhealthy: TILL,
  awaitedNode: "box2",
  earlier: V2,
  scaled: [{ object: TILL, replicas: 0, wanted: 1 }],
  lostClaim: { digest: V2, values: "" },
  losses: [{ kind: "pods", object: "v1 Service shop/web", what: "" }],
};
const WHOLE: Report = {
  ...reportOf({ ...ITEM, ...DETAILS }, [1, 1]),
  network,
  facts: { nodes: [] },
  prepared: [{ ...DRY_RUN, harmless: true }],
  problem: { kind: "storage", message: "the disk is full" },
  suspended: [{ by: "site", note: "a printer", seconds: 60 }],
  owner: { approve: true, offers: [], approvals: [] },
  kept: [{ bundle: "pos", object: "v1 Namespace shop", message: "is kept" }],
  images: [{ bundle: "pos", digest: V2, state: "downloading", message: "till:2" }],
  blocked: [{ bundle: "pos", digest: V2, reason: "failed-before" }],
};

function afterReport(site: Site, body: Report): Site {
  const number = (site.report?.body.number ?? 0) + 1;
  return applyMessage(site, { kind: "report", body: { ...body, number } }, 1_000);
}

/** The hub has the whole report, and then gets the hello of a new connection. */
function reconnected(): Site {
  const hello = { boot: WHOLE.boot, agent: "0.12.0", report: 1, event: 0, root: 1, record: 1 };
  return applyMessage(afterReport(newSite("s-1"), WHOLE), { kind: "hello", body: hello }, 1_000);
}

it("the hub keeps the last values of what the first report of a connection leaves out", () => {
  expect(afterReport(reconnected(), SHORT).report).toMatchObject({ isShort: true });
  expect(afterReport(reconnected(), SHORT).report?.body).toEqual({ ...WHOLE, number: 2 });
});

it("in a later report, a missing field means that there is none", () => {
  const { report } = afterReport(afterReport(reconnected(), SHORT), SHORT);
  expect(report?.body).toEqual({ ...SHORT, network, facts: WHOLE.facts, number: 3 });
  expect(report).not.toHaveProperty("isShort");
});

it("a whole first report ends at once what has ended while the site was offline", () => {
  const { report } = afterReport(reconnected(), { ...SHORT, network });
  expect(report?.body).toEqual({ ...SHORT, network, facts: WHOLE.facts, number: 2 });
});

it("what the hub knew of one version is not said of the next", () => {
  const moved = reportOf({ digest: V2, state: "applying" }, [1, 1]);
  const { items, blocked } = afterReport(reconnected(), moved).report?.body ?? {};
  expect([items, blocked]).toEqual([moved.items, undefined]);
});

it("an earlier refusal does not count for a new assignment", () => {
  expect(afterReport(reconnected(), { ...SHORT, assignment: [1, 2] }).report?.body.blocked).toBeUndefined();
});

it("a bundle that has recovered has no unhealthy object", () => {
  const recovered = reportOf({ objects: { total: 2, healthy: 2, drifted: 0 } }, [1, 1]);
  const [item] = afterReport(reconnected(), recovered).report?.body.items ?? [];
  expect([item?.unhealthy, item?.awaitedNode, item?.failed]).toEqual([undefined, undefined, undefined]);
});

it("a report from a USB drive is not the first report of a connection", () => {
  const imported = importReport(reconnected(), { agent: "0.12.0", report: { ...WHOLE, number: 2 }, events: [] }, 0);
  expect(afterReport(imported?.site ?? newSite("s-1"), SHORT).report?.body.suspended).toEqual(WHOLE.suspended);
});
