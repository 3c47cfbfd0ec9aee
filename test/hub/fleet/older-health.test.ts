import { expect, it } from "vitest";
import { applyMessage, newSite } from "../../../hub/fleet/apply-message.ts";
import type { ReportItem } from "../../../shared/messages/report.ts";
import { isHealthy } from "../../../shared/messages/report.ts";
import { digestOf, reportOf } from "../rollout/samples.ts";

/** Whether the bundle is healthy after each of these reports of an agent of 0.3.0. */
function healthAfter(...items: Partial<ReportItem>[]): boolean[] {
  let site = { ...newSite("s-1"), agent: "0.3.0" as string | null };
  return items.map((item, index) => {
    site = applyMessage(site, { kind: "report", body: { ...reportOf(item, [1, 1]), number: index + 1 } }, 0);
    return site.report?.body.items.every(isHealthy) === true;
  });
}

const WELL = { healthyFor: 60, objects: { total: 1, healthy: 1, drifted: 0 } };
const NOTHING = { healthyFor: 0, objects: { total: 0, healthy: 0, drifted: 0 } };
const DRIFTED = { healthyFor: 0, objects: { total: 1, healthy: 1, drifted: 1 } };

it("a version that has lost its objects is not healthy, and one that removes the bundle is", () => {
  expect(healthAfter(WELL, NOTHING, NOTHING, WELL)).toEqual([true, false, false, true]);
  const removal = { ...NOTHING, digest: digestOf(2).slice(0, 32) };
  expect(healthAfter(WELL, removal, removal)).toEqual([true, true, true]);
});

it("an object that cannot be put back is not healthy, and drift that is only reported is", () => {
  const refused = { ...DRIFTED, waitingOn: "v1 ConfigMap shop/till: field is immutable when `immutable` is set" };
  const held = { ...DRIFTED, waitingOn: "held: stock-taking (command)" };
  expect(healthAfter(refused, DRIFTED, held)).toEqual([false, true, true]);
});
