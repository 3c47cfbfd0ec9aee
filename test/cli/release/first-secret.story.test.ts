import { expect, test } from "vitest";
import { ADA, releaseFleet } from "./release-fleet.ts";

test("the advice for a plain Secret can be followed in a folder without a bundle.yaml", async () => {
  const fleet = await releaseFleet();
  await fleet.write(
    "bundles/web/db.yaml",
    "apiVersion: v1\nkind: Secret\nmetadata: { name: db }\nstringData: { password: dev }\n",
  );
  const [check, release] = [
    ["bundle", "check", "bundles/web"],
    ["release", "web", "--delegate", ...ADA],
  ];
  const refusalOf = async (command: string[]) => (await fleet.skerry(...command)).err.join("\n");
  for (const command of [check, release])
    expect(await refusalOf(command)).toMatch(/`skerry bundle init web`.*plainSecrets/s);
  expect(await fleet.ok("bundle", "init", "web")).toEqual(["bundles/web/bundle.yaml"]);
  expect(await refusalOf(check)).not.toContain("bundle init");
  await fleet.write("bundles/web/bundle.yaml", `${fleet.read("bundles/web/bundle.yaml")}plainSecrets: [db]\n`);
  await fleet.ok(...release);
});
