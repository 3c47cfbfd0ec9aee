import { expect, test } from "vitest";
import { FleetMoment } from "../../../hub/views/pages/fleet-moment.ts";
import { rolloutPage } from "../../../hub/views/pages/run-page.ts";
import { BY_ADA, ShopLab, SOAKING } from "./shop-lab.ts";

function pageOf(lab: ShopLab, run: string) {
  const moment = new FleetMoment({ hub: lab.hub, joins: { summary: () => null }, connections: () => new Map() });
  return rolloutPage(moment, { name: "pos", run }).run;
}

test("after a revert over several versions, the run names the version that its sites are on", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0");
  await lab.release("1.2.0", SOAKING);
  await lab.hub.revert({ bundle: "pos", to: "1.0.0", ...BY_ADA });
  await lab.pass(12);
  expect([...lab.sites.values()].map((site) => site.version("pos"))).toEqual(Array(4).fill("1.0.0"));
  expect(pageOf(lab, "pos-3")?.run.words).toContain("4 of 4 sites are on 1.0.0.");
});

test("a wave of a reverted run accounts for a site that was offline all the time", async () => {
  const lab = await ShopLab.running();
  await lab.disconnect("s-4");
  await lab.release("1.1.0", { waves: [{ name: "all", success: "50%" }] });
  await lab.ask("revert", "pos-2");
  expect(pageOf(lab, "pos-2")?.parts).toMatchObject([
    [
      { text: "rolled back", count: 3 },
      { text: "not updated", count: 1 },
    ],
  ]);
});

test("an older run offers to undo its values only while a site has them", async () => {
  const lab = await ShopLab.open();
  lab.publish(5, undefined, { variables: { TILLS: { default: "1", settable: "hub", enum: ["1", "2", "3"] } } });
  await lab.release("1.4.0");
  await lab.release("1.4.0", { values: { TILLS: "2" } });
  await lab.release("1.4.0", { values: { TILLS: "3" }, ...SOAKING });
  expect(lab.hub.previewRollback("pos-2")?.sites).toBe(3);
  expect(pageOf(lab, "pos-2")?.run.verbs).toContain("revert");
  await lab.hub.act({ run: "pos-3", verb: "promote", wave: "lab", ...BY_ADA });
  await lab.pass(12);
  expect(lab.hub.previewRollback("pos-2")?.sites).toBe(0);
  expect(pageOf(lab, "pos-2")?.run).toMatchObject({ keepsContent: true, verbs: [], notNow: [{ verb: "revert" }] });
  expect(pageOf(lab, "pos-3")?.run.verbs).toContain("revert");
});
