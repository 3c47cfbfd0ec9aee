import { expect, test } from "vitest";
import { lackingColumns } from "../../../cli/release/checks/refused-values.ts";
import { BUNDLE_YAML } from "../fleet-fixture.ts";
import { ADA } from "../release/release-fleet.ts";
import { SET, secretFleet } from "./secret-fleet.ts";

const VARIABLES = `secretVariables: [DB_PASSWORD]
variables:
  PUMPS: { type: integer, max: 20 }
  VAT: { type: number, default: 19 }
  POSTCODE: { default: none }
`;

test("`site set` and a list give values of the declared types, and a new site needs the required ones", async () => {
  const { fleet, ada, recordOf, values } = await secretFleet();
  await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML + VARIABLES);
  fleet.commit("variables");
  await ada.ok([...SET, ...ADA], "hunter2");
  await ada.ok(["site", "set", "-l", "ring=lab", "pos/PUMPS=4", ...ADA]);
  const printed = await ada.ok(["site", "set", "s-1", "pos/PUMPS=6", "pos/VAT=7.5", "pos/POSTCODE=24103", ...ADA]);
  expect(printed).toContain("sign s-1: pos/PUMPS: 4 -> 6");
  expect(recordOf("s-1").values["pos"]).toEqual({ PUMPS: 6, VAT: 7.5, POSTCODE: "24103" });
  await ada.ok(["site", "set", "s-1", "pos/VAT-", ...ADA]);
  expect(recordOf("s-1").values["pos"]).toEqual({ PUMPS: 6, POSTCODE: "24103" });
  expect(values()).toEqual(["hunter2", "hunter2", "hunter2"]);

  expect(await ada.refused(["site", "set", "s-1", "pos/PUMPS=21", ...ADA])).toContain("must be at most 20");
  expect(await ada.refused(["site", "set", "s-1", "pos/VAT=7,5", ...ADA])).toContain("a decimal point");
  const secret = await ada.refused(["site", "set", "s-1", "pos/DB_PASSWORD=hunter3", ...ADA]);
  expect([secret.includes("skerry secret set"), secret.includes("hunter3")]).toEqual([true, false]);

  await fleet.write("sites.csv", "site;bundles;VALUE:POS/VAT;value:pos/POSTCODE\ns-2;pos;7.5;01067\n");
  await ada.ok(["bundle", "add", "pos", "--from", "sites.csv", ...ADA]);
  expect(recordOf("s-2").values["pos"]).toEqual({ PUMPS: 4, VAT: 7.5, POSTCODE: "01067" });

  await ada.ok(["release", "pos", ...ADA]);
  const lacks = await lackingColumns(fleet.folder);
  const site = { id: "s-4", labels: { ring: "lab" }, bundles: ["*"] };
  expect(lacks(site)).toEqual(["value:pos/PUMPS"]);
  expect([lacks({ ...site, values: { pos: { PUMPS: 2 } } }), lacks({ ...site, bundles: ["kiosk"] })]).toEqual([[], []]);
});
