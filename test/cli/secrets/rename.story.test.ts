import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { boxOf } from "../../support/fleet.ts";
import { ADA, ONE_SIGNER } from "../release/release-fleet.ts";
import { SET, secretFleet } from "./secret-fleet.ts";

const COPY = ["secret", "set", "till", "DB_PASSWORD"];
const RELEASE = ["release", "till", "pos", "--dry-run", ...ADA];

/** Follows the recipe for renaming `pos` to `till`, up to its secret variables. */
async function renaming() {
  const made = await secretFleet(ONE_SIGNER.replace("pattern: pos", 'pattern: "*"'));
  const { fleet, ada } = made;
  await ada.ok([...SET, "--random", ...ADA]);
  await ada.ok([...SET, "--site", "s-2", ...ADA], "an exception");
  await ada.ok(["release", "pos", ...ADA]);
  const source = `${fleet.read("bundles/pos/bundle.yaml")}movesTo: till\n`;
  await fleet.write("bundles/pos/bundle.yaml", source);
  await fleet.write("bundles/till/bundle.yaml", source.replace("name: pos", "name: till"));
  for (const file of fleet.git("ls-files", "bundles/pos/manifests").trim().split("\n"))
    await fleet.write(file.replace("pos", "till"), fleet.read(file));
  await ada.ok(["bundle", "add", "till", ...ADA]);
  return made;
}

test("--same-as gives both bundles one value at each site, also at a shop that opens later", async () => {
  const { fleet, ada, valueAt, values } = await renaming();
  const before = values();
  await ada.ok([...COPY, "--same-as", "pos", ...ADA]);
  const [reportKeys] = readFileSync(join(fleet.base, "site.yaml"), "utf8").match(/^reportKeys.*/m) ?? [];
  const draft = `id: s-4\nlabels: { ring: lab }\nbundles: [pos, till]\n${reportKeys}\nbox: ${boxOf("s-4").recipient}\n`;
  await fleet.write("sites/s-4.yaml", draft);
  await fleet.ok("site", "sign", "sites/s-4.yaml", ...ADA);
  fleet.commit("a new shop");
  await ada.ok(["secret", "sign", ...ADA]);
  const copies = ["s-1", "s-2", "s-3", "s-4"].map((site) => valueAt(site, boxOf(site), "till"));
  expect([values(), copies]).toEqual([before, [...before, valueAt("s-4")]]);
  expect(new Set(copies).size).toBe(4);
  expect(await ada.ok(RELEASE)).not.toContain("differs");
  expect(await ada.refused([...COPY, "--same-as", "printer", ...ADA])).toContain("printer/DB_PASSWORD has no value");
});

test("the release is refused for values that differ now, or at shops that open later @long", async () => {
  const { fleet, ada } = await renaming();
  await ada.ok([...COPY, "--random", ...ADA]);
  expect(await ada.refused(RELEASE)).toContain("DB_PASSWORD differs between pos and till at s-1, s-2, s-3.");
  await fleet.write("../values.csv", (await ada.run(["secret", "get", "pos", "DB_PASSWORD"])).out);
  await ada.ok([...COPY, "--from", "../values.csv", ...ADA]);
  expect(await ada.refused(RELEASE)).toMatch(/at sites that open later\..*secret set till DB_PASSWORD --same-as pos/);
});
