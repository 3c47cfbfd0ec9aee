import { expect, test } from "vitest";
import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { commitFiles } from "../../lab/git/repository.ts";
import { TILL_YAML } from "../fleet-fixture.ts";
import { ADA, addSites, ONE_SIGNER, preparedFleet, type ReleaseFleet, SIGNAGE_YAML } from "./release-fleet.ts";

const UPGRADE = /unknown key "future".* If the key is from a newer skerry than \d+\.\d+\.\d+, upgrade\.$/;

const append = (fleet: ReleaseFleet, file: string) => fleet.write(file, `${fleet.read(file)}future: 1\n`);
const withKey = (json: string): string => canonicalJson({ ...JSON.parse(json), future: 1 });

/** Each row has what a newer release wrote, and a command that cannot do without it. */
test.each<[string, (fleet: ReleaseFleet) => unknown, string]>([
  ["a rollout file", (fleet) => append(fleet, "rollouts/signage.yaml"), "release signage"],
  ["a bundle.yaml", (fleet) => append(fleet, "bundles/signage/bundle.yaml"), "release signage"],
  ["a lock file @long", (fleet) => fleet.write("bundles/signage/lock.yaml", "future: 1\n"), "release signage"],
  ["root.yaml @long", (fleet) => append(fleet, "root.yaml"), "root rotate --from root.yaml"],
  ["the draft of a site @long", (fleet) => append(fleet, "sites/s-2.yaml"), "site sign sites/s-2.yaml"],
  [
    "a site record @long",
    (fleet) => fleet.write("sites/s-2.json", withKey(fleet.read("sites/s-2.json"))),
    "site sign sites/s-2.yaml",
  ],
  [
    "a published version @long",
    (fleet) => {
      const manifest = withKey(fleet.pushed("bundles/signage", "bundle.json"));
      commitFiles(fleet.origin, "bundles/signage", { "bundle.json": manifest }, "0.2.0");
    },
    "release signage",
  ],
])("an unknown key in %s stops only the commands that need it", async (_title, write, needs) => {
  const fleet = await preparedFleet(ONE_SIGNER, "two bundles at two sites", async (made) => {
    await made.write("bundles/signage/screen.yaml", SIGNAGE_YAML);
    await made.ok("release", "signage", ...ADA);
    await addSites(made, { "s-1": "ring: lab", "s-2": "ring: lab" });
  });
  await write(fleet);
  fleet.commit("by a newer skerry");
  fleet.git("push", "--quiet");
  const { code, err } = await fleet.skerry(...needs.split(" "), ...(needs.startsWith("root") ? [] : ADA));
  expect([code, err]).toEqual([1, expect.arrayContaining([expect.stringMatching(UPGRADE)])]);

  await fleet.ok("release", "pos", ...ADA);
  await fleet.ok("site", "label", "s-1", "region=east", ...ADA);
  expect(await fleet.ok("bundle", "ls")).toContainEqual(expect.stringContaining("pos@1.4.2"));
  await fleet.write("bundles/pos/manifests/till.yaml", TILL_YAML.replace("replicas: 2", "replicas: 3"));
  await fleet.skerry("release", "--all", ...ADA);
  expect(fleet.pushed("main", "rollouts/pos.yaml")).toContain("version: 1.4.3");
  expect(fleet.pushed("main", "sites/s-1.json")).toContain('"region":"east"');
});
