import { expect, test } from "vitest";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import type { FleetView, RunView } from "../../../shared/contract/api/fleet.ts";
import { otherTrouble } from "../../../shared/texts/run-headline.ts";
import { ShopLab, SOAKING } from "./shop-lab.ts";
import { attentionOf, statusAtHub } from "./shown.ts";

const REMOVE = "`skerry bundle remove pos`";

async function failedAtFirstSite(): Promise<ShopLab> {
  const lab = await ShopLab.open();
  lab.site("s-1").sick.add("1.0.0");
  await lab.release("1.0.0", SOAKING);
  return lab;
}

/** Returns the fleet as it looks if s-1 also has the bundle `till`, which has this problem. */
function withTill(lab: ShopLab, problem: string): FleetView {
  const snapshot = lab.hub.read();
  const members = snapshot.members.map((member) => {
    const { report } = member.site;
    const [item] = report?.body.items ?? [];
    if (member.id !== "s-1" || report === null || item === undefined) return member;
    const { failed: _, ...rest } = item;
    const till = { ...rest, bundle: "till", state: "committed" as const, waitingOn: `is not ready: ${problem}` };
    const items = [item, { ...till, healthyFor: 0, objects: { total: 1, healthy: 0, drifted: 0 } }];
    return { ...member, site: { ...member.site, report: { ...report, body: { ...report.body, items } } } };
  });
  return fleetView({ ...snapshot, members });
}

test("the status of a failed first version and its revert name the command that removes it", async () => {
  const lab = await failedAtFirstSite();
  expect(JSON.stringify(statusAtHub(lab.hub.read()))).toContain(REMOVE);
  expect(lab.hub.previewRollback("pos-1")?.left).toMatchObject([{ why: expect.stringContaining(REMOVE) }]);
  await lab.ask("revert", "pos-1");
  expect(JSON.stringify(statusAtHub(lab.hub.read()))).toContain(REMOVE);
});

test("the status connects a failed first version only with a bundle whose Pods find no room", async () => {
  const lab = await failedAtFirstSite();
  const displaced = withTill(lab, "Unschedulable: 0/1 nodes are available: 1 Insufficient example.com/camera");
  expect(otherTrouble(displaced.runs[0] as RunView)).toMatch(/^pos may have displaced till, .* s-1\..*remove pos`/);
  expect(JSON.stringify(attentionOf(displaced))).toContain("pos has failed here, and may have displaced it");
  const crashing = withTill(lab, "CrashLoopBackOff: container till exited");
  expect(otherTrouble(crashing.runs[0] as RunView)).toBe("Apart from this rollout, till is unhealthy at s-1.");
});
