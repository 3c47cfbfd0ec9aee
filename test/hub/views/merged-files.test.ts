import { expect, test } from "vitest";
import { ShopLab } from "./shop-lab.ts";

test.each([
  ["1.0.0", true],
  ["1.1.0", false],
])("the status of a merged file that names %s says whether a site goes down", async (version, goesDown) => {
  const lab = await ShopLab.open();
  const files = (ofLab: string) => ({
    lab: { version: ofLab, sites: { ring: "lab" } },
    shops: { version: "1.0.0", sites: { ring: "shop" } },
  });
  await lab.push(files("1.0.0"));
  await lab.push(files("1.1.0"));
  await lab.release(version);
  expect(lab.site("s-1").version("pos")).toBe(version);
  expect(lab.view("pos-1")?.words.includes("This run takes s-1 down from 1.1.0 to 1.0.0")).toBe(goesDown);
});
