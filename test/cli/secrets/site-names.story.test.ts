import { expect, test } from "vitest";
import { ADA } from "../release/release-fleet.ts";
import { SET, secretFleet } from "./secret-fleet.ts";

test("a secret for a site's name reaches only that site, and no site if two have the name", async () => {
  const { fleet, ada, values } = await secretFleet();
  const name = async (site: string): Promise<void> => {
    const file = `sites/${site}.yaml`;
    await fleet.write(file, `${fleet.read(file)}values: { skerry-site: { NAME: Kiel 2 } }\n`);
    await fleet.ok("site", "sign", file, ...ADA);
    fleet.commit("Name a shop");
  };
  await name("s-2");
  await ada.ok([...SET, "--site", "Kiel 2", ...ADA], "kiel-password");
  expect(values()).toEqual([null, "kiel-password", null]);
  expect(await ada.ok(["secret", "get", "pos", "DB_PASSWORD", "--site", "Kiel 2"])).toContain("kiel-password");
  await name("s-3");
  expect(await ada.refused([...SET, "--site", "Kiel 2", ...ADA], "other-password")).toContain("s-2, s-3");
});
