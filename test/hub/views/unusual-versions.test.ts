/** The list of sites says why a site runs another version than most sites do. */
import { expect, test } from "vitest";
import { FleetMoment } from "../../../hub/views/pages/fleet-moment.ts";
import { siteTable } from "../../../hub/views/pages/site-table.ts";
import { BY_ADA, ShopLab, SOAKING } from "./shop-lab.ts";

function whyOf(lab: ShopLab, site: string): string | undefined {
  const moment = new FleetMoment({ hub: lab.hub, joins: { summary: () => null }, connections: () => new Map() });
  return siteTable(moment, {}).rows.find(({ id }) => id === site)?.why;
}

test("a site of an early wave was updated early", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  expect([whyOf(lab, "s-1"), whyOf(lab, "s-2")]).toEqual(["was updated early by pos", ""]);
});

test.each([
  ["the only wave", []],
  ["the last wave that has sites", [{ name: "all", take: "100%" }, { name: "rest" }]],
])("held sites in %s make no other site early", async (_, waves) => {
  const lab = await ShopLab.running();
  for (const site of ["s-2", "s-3", "s-4"]) await lab.hub.actOnSite({ site, verb: "hold", ...BY_ADA });
  await lab.release("1.1.0", { waves, quorum: "100%" });
  expect([lab.view("pos-2")?.phase, lab.site("s-1").version("pos")]).toEqual(["rolling", "1.1.0"]);
  expect(whyOf(lab, "s-1")).toBe("follows pos");
});

test("a site that waits for the last wave on the old version was not updated early", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", { waves: [{ name: "shops", sites: { ring: "shop" }, soak: "1h" }, { name: "rest" }] });
  expect([lab.site("s-1").version("pos"), whyOf(lab, "s-1")]).toEqual(["1.0.0", ""]);
});
