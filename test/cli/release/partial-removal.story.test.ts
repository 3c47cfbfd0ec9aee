import { expect, test } from "vitest";
import { parse } from "yaml";
import { ROOT_YAML, TILL_YAML } from "../fleet-fixture.ts";
import { ADA, addSites, BOB, releaseFleet } from "./release-fleet.ts";

const SITES = { "s-1": "ring: lab, region: east", "s-2": "ring: lab, region: west", "s-3": "ring: lab, region: east" };
const REMOVE = ["bundle", "remove", "pos", "--selector", "region=west"];
const LONG = { timeout: 900_000 };
const FILE = "rollouts/pos-remove-region-west.yaml";

test("one command removes a bundle from some sites, and releases and labels go on as they say", LONG, async () => {
  const fleet = await releaseFleet();
  await addSites(fleet, SITES);
  await fleet.ok("release", "pos", ...ADA);
  const own = () => ["rollouts/pos.yaml", "bundles/pos/bundle.yaml"].map((file) => fleet.pushed("main", file));
  const before = own();
  expect(await fleet.ok(...REMOVE, "--dry-run")).toContain("remove pos from s-2");
  expect(() => fleet.read(FILE)).toThrow();

  expect(await fleet.skerry(...REMOVE, ...ADA)).toMatchObject({ code: 0, err: [] });
  const sites = { region: "west" };
  expect(fleet.newest()).toMatchObject({ version: "1.4.3", remove: true, scope: [{ sites }], floor: [1, 1] });
  expect(parse(fleet.pushed("main", FILE))).toMatchObject({ version: "1.4.3", sites, exclusive: true });
  expect(own()).toEqual(before);
  expect(await fleet.ok(...REMOVE, ...ADA)).toEqual(["pos@1.4.3: nothing is new"]);

  const label = async (site: string, region: string) =>
    (await fleet.ok("site", "label", site, `region=${region}`, "--dry-run")).slice(1, -1);
  expect(await label("s-1", "west")).toEqual([
    "the rollout pos-remove-region-west removes pos from s-1, and deletes its objects there",
  ]);
  expect(await label("s-2", "east")).toEqual(["the rollout pos installs pos again at s-2"]);

  await fleet.write("bundles/pos/manifests/till.yaml", TILL_YAML.replace("yes", "no more"));
  expect(await fleet.skerry("release", "--all", ...ADA)).toMatchObject({ code: 0, err: [] });
  const versions = () => ["rollouts/pos.yaml", FILE].map((file) => parse(fleet.pushed("main", file)).version);
  expect(versions()).toEqual(["1.4.4", "1.4.3"]);
  expect(await label("s-1", "west")).toEqual([
    expect.stringMatching(/unless pos 1\.4\.4 has arrived .* `skerry bundle remove pos --selector region=west`$/),
  ]);
  await fleet.ok(...REMOVE, ...ADA);
  expect(versions()).toEqual(["1.4.4", "1.4.5"]);

  const refusal = async (selector: string) => (await fleet.skerry(...REMOVE.slice(0, -1), selector, ...ADA)).err[0];
  expect(await refusal("region=moon")).toContain("no site with the labels region=moon may run pos");
  expect(await refusal("")).toContain("--selector is empty");
  await fleet.ok(...REMOVE.slice(0, -1), "region notin (west),ring", ...ADA);
  expect(fleet.newest().scope).toMatchObject([
    { sites: { matchExpressions: [{ operator: "NotIn" }, { key: "ring" }] } },
  ]);
});

test("two signers remove a bundle from some sites with the same command @long", async () => {
  const fleet = await releaseFleet(ROOT_YAML);
  await addSites(fleet, SITES);
  await fleet.ok("release", "pos", ...ADA, ...BOB);
  expect((await fleet.skerry(...REMOVE, ...ADA)).err.at(-1)).toContain(`skerry ${REMOVE.join(" ")}\``);
  await fleet.ok(...REMOVE, ...BOB);
  expect(fleet.pushed("main", FILE)).toContain("version: 1.4.3");
});
