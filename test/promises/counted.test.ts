import { expect, test } from "vitest";
import { ShopLab } from "../hub/views/shop-lab.ts";
import { isInFleetStatus } from "./oracle/texts.ts";
import { show } from "./terminal.ts";

test("the oracle accepts a site without a name only if the entry of its own trouble counts it", async () => {
  const lab = await ShopLab.running();
  for (const id of ["s-5", "s-6"]) lab.addSite(id, { ring: "shop" });
  await lab.pass(15);
  await lab.disconnect("s-6");
  for (const site of lab.sites.values()) site.sick.add("1.0.0");
  await lab.pass(2);
  const shown = await show(lab.hub);
  expect(shown.fleet).not.toMatch(/s-5|s-6/);
  expect(["s-5", "s-6"].map((site) => isInFleetStatus(shown, site))).toEqual([true, false]);

  const withOneLess = JSON.parse(JSON.stringify(shown).replaceAll("at 5 sites", "at 4 sites"));
  expect(isInFleetStatus(withOneLess, "s-5")).toBe(false);
  expect(isInFleetStatus({ ...shown, fleet: shown.fleet.replace(/^✗.*/m, "") }, "s-5")).toBe(false);
});
