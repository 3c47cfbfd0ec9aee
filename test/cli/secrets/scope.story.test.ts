import { expect, test } from "vitest";
import { BUNDLE_YAML } from "../fleet-fixture.ts";
import { ADA } from "../release/release-fleet.ts";
import { SET, secretFleet } from "./secret-fleet.ts";

function scopedTo(sites: string): string {
  return `${BUNDLE_YAML.replace(/^scope:.*(?:\n +.*)*/m, `scope: [{ sites: ${sites} }]`)}secretVariables: [DB_PASSWORD]\n`;
}

test("a secret is sealed only for sites in its bundle's scope, also when labels or the scope change", async () => {
  const { fleet, ada, values } = await secretFleet();
  await fleet.write("bundles/pos/bundle.yaml", scopedTo("{ region: north }"));
  fleet.commit("only the north");
  expect(await ada.ok([...SET, ...ADA], "first")).toContain("s-1, s-2: not in the scope of pos");
  expect(values()).toEqual([null, null, "first"]);

  await ada.ok(["site", "label", "s-1", "region=north", ...ADA]);
  expect(values()).toEqual(["first", null, "first"]);
  // A site that leaves the scope still runs the bundle, but learns no new value.
  await ada.ok(["site", "label", "s-3", "region=south", ...ADA]);
  expect(values()).toEqual(["first", null, "first"]);
  await ada.ok([...SET, ...ADA], "second");
  expect(values()).toEqual(["second", null, null]);

  await ada.ok(["release", "pos", ...ADA]);
  fleet.git("rm", "-r", "--quiet", "bundles/pos", "rollouts");
  fleet.commit("only the published version has the scope");
  await ada.ok(["site", "label", "s-2", "ring=field", ...ADA]);
  expect(values()).toEqual(["second", null, null]);

  await fleet.write("bundles/pos/bundle.yaml", scopedTo("{}"));
  fleet.commit("all sites");
  await ada.ok(["secret", "sign", ...ADA]);
  expect(values()).toEqual(["second", "second", "second"]);
});
