import { expect, test } from "vitest";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { recordBranch } from "../../../shared/source/source.ts";
import { BUNDLE_YAML, ROOT_YAML, TILL_YAML } from "../fleet-fixture.ts";
import { ADA, addSites, BOB, type ReleaseFleet, releaseFleet, SIGNAGE_YAML } from "./release-fleet.ts";

const SITES = {
  "s-1": "ring: lab, region: south",
  "s-2": "ring: lab, region: south",
  "s-3": "ring: lab, region: north",
};
const recordOf = (fleet: ReleaseFleet, site: string) =>
  JSON.parse(fleet.pushed(recordBranch(sha256Hex(site)), `sites/${site}.json`)) as SiteRecord;

test("sites are relabelled by selector and from a list, and those that are out of date are named", async () => {
  const fleet = await releaseFleet();
  await addSites(fleet, SITES);
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}variables: { REGION: { label: region } }\n`);
  await fleet.write("bundles/pos/manifests/till.yaml", TILL_YAML.replace("yes", "${REGION}"));
  await fleet.ok("release", "pos", ...ADA);
  // Anyone who can push can do this, and the next signature must not confirm it.
  await fleet.write("sites/s-2.json", fleet.read("sites/s-2.json").replace('"pos"', '"*"'));
  await fleet.write("sites/s-1.json", fleet.read("sites/s-1.json").replace(/("number": ?)1/, "$1900"));
  fleet.commit("more bundles");
  const out = await fleet.ok("site", "label", "-l", "region=south", "region=east", ...ADA);
  expect(out.slice(0, 2)).toEqual([
    "sign s-1, s-2: region: south -> east",
    "pos 1.4.2 is then out of date at s-1, s-2; `skerry rollout start pos --records-only --reason relabelled` renews it in waves, once no run is under way",
  ]);
  expect(recordOf(fleet, "s-2")).toMatchObject({
    number: 2,
    labels: { ring: "lab", region: "east" },
    bundles: ["pos"],
  });
  expect(recordOf(fleet, "s-1").number).toBe(2);
  expect(fleet.pushed("main", "sites/s-1.yaml")).toMatch(/# a comment\nlabels: .*region: east/);

  await fleet.write("../sites.csv", "Site;ring;floor\ns-1;lab;2\ns-2;lab;\ns-3;;\ns-9;lab;\n");
  const { out: planned, err } = await fleet.skerry("site", "label", "--from", "../sites.csv", ...ADA);
  expect([...err, ...planned.slice(0, 3)]).toEqual([
    "left out: s-9: not accepted yet, or retired",
    "sign s-1: floor: (none) -> 2",
    "sign s-3: ring: lab -> (none)",
    expect.stringMatching(
      /^the rollout pos no longer reaches s-3; pos 1.4.2 stays there.*bundle remove pos --selector/,
    ),
  ]);
  expect([recordOf(fleet, "s-2").number, recordOf(fleet, "s-3").labels]).toEqual([2, { region: "north" }]);
  expect(await fleet.ok("site", "label", "s-3", "ring-")).toEqual(["the sites have these labels already"]);
  expect((await fleet.skerry("site", "label", "s-3", "region=far east")).code).toBe(2);

  await fleet.write("sites/s-3.yaml", `${fleet.read("sites/s-3.yaml")}values: { pos: { VAT: 19 } }\n`);
  expect((await fleet.skerry("site", "label", "s-3", "ring=lab", ...ADA)).err[0]).toContain("not committed");
  expect(fleet.read("sites/s-3.yaml")).toContain("VAT");
});

test("a bundle that stays behind at a site outside its scope is named, and can be removed there @long", async () => {
  const fleet = await releaseFleet();
  await addSites(fleet, SITES);
  const north = BUNDLE_YAML.replace(/^scope:.*\n(?: .*\n)*/m, "scope: [{ sites: { region: north } }]\n");
  await fleet.write("bundles/pos/bundle.yaml", north);
  await fleet.ok("release", "pos", ...ADA);
  const out = await fleet.ok("site", "label", "s-3", "region=west", ...ADA);
  expect(out[1]).toMatch(/no longer reaches s-3; pos 1.4.2 stays there without updates.*bundle remove pos --selector/);

  const scope = "scope: [{ sites: { region: west } }]";
  const removal = `kind: BundleSource/v1\nname: pos\nversion: 1.4.2\nremove: true\n${scope}\nrollouts: [pos-remove]\n`;
  await fleet.write("bundles/pos-remove/bundle.yaml", removal);
  await fleet.write(
    "rollouts/pos-remove.yaml",
    "kind: Rollout/v1\nbundle: pos\nversion: 1.4.2\nsites: { region: west }\n",
  );
  expect((await fleet.skerry("release", "pos-remove", ...ADA)).err.join()).toContain("removes pos from s-3");
  await fleet.ok("release", "pos-remove", "--accept", "removal:pos-remove", ...ADA);
  expect(fleet.newest()).toMatchObject({ version: "1.4.3", remove: true, scope: [{ sites: { region: "west" } }] });
  expect(fleet.pushed("main", "rollouts/pos-remove.yaml")).toContain("version: 1.4.3");
  expect(fleet.pushed("main", "rollouts/pos.yaml")).toContain("version: 1.4.2");
});

test("two signers add an application and relabel, each with the same command @long", async () => {
  const fleet = await releaseFleet(ROOT_YAML.replace("keys: [ada], threshold: 1", "keys: [ada, bob], threshold: 2"));
  await addSites(fleet, SITES, [ADA, BOB]);
  await fleet.write("bundles/signage/screen.yaml", SIGNAGE_YAML);
  const stops = async (...args: string[]) => (await fleet.skerry(...args)).err.at(-1);
  expect(await stops("release", "signage", ...ADA)).toContain("run `skerry bundle add signage` first");
  const add = ["bundle", "add", "signage", "-l", "region in (south)"];
  const again = "`git pull`, then `skerry bundle add signage -l 'region in (south)'`";
  expect(await stops(...add, ...ADA)).toBe(`threshold: root 2 has 1 of 2 required signatures; bob runs ${again}`);
  expect(await stops(...add, ...BOB)).toBe(
    `threshold: sites/s-1.json has 1 of 2 required signatures; ada runs ${again}`,
  );
  await fleet.ok(...add, ...ADA);
  expect(recordOf(fleet, "s-1")).toMatchObject({ number: 2, root: 2, bundles: ["pos", "signage"] });
  expect(fleet.pushed("trust", "root/2.json")).toContain("signage");
  await fleet.ok("bundle", "add", "signage");
  expect(recordOf(fleet, "s-3").bundles).toEqual(["pos"]);

  const label = ["site", "label", "-l", "region=north", "region=west"];
  expect(await stops(...label, ...BOB)).toContain(
    "ada runs `git pull`, then `skerry site label -l region=north region=west`",
  );
  await fleet.ok(...label, ...ADA);
  expect(recordOf(fleet, "s-3")).toMatchObject({ number: 2, labels: { region: "west" } });
  expect(fleet.git("status", "--short", "--branch")).toBe("## main...origin/main\n");
});

test("`site retire` signs only what was signed, and pushes main only with --push", async () => {
  const fleet = await releaseFleet();
  await addSites(fleet, SITES);
  const other = fleet.clone("other");
  await other.ok("site", "label", "s-3", "region=west", ...ADA);
  const retire = (site: string, ...flags: string[]) =>
    fleet.skerry("site", "retire", site, "--reason", "closed", ...flags, ...ADA);
  expect((await retire("s-3")).err).toEqual([expect.stringContaining("record 2 of s-3 was signed, and this checkout")]);
  expect((await retire("s-1", "--push")).err).toEqual([expect.stringMatching(/^busy: .*git pull/)]);
  await fleet.write("sites/s-1.json", fleet.read("sites/s-1.json").replace('"pos"', '"*"'));
  fleet.commit("more bundles");
  const refs = fleet.refs();
  expect([(await retire("s-1", "--dry-run")).code, fleet.refs()]).toEqual([0, refs]);
  expect((await retire("s-1")).code).toBe(0);
  expect(recordOf(fleet, "s-1")).toMatchObject({ number: 2, retired: true, bundles: ["pos"] });
  expect(fleet.pushed("main", "sites/s-1.json")).not.toContain("retired");

  fleet.git("pull", "--quiet", "--rebase");
  expect((await retire("s-3", "--push")).code).toBe(0);
  expect(recordOf(fleet, "s-3")).toMatchObject({ number: 3, retired: true, labels: { region: "west" } });
  expect(fleet.git("status", "--short", "--branch")).toBe("## main...origin/main\n");
});

test("commands without a hub take a site's signed name, and a release names its author's commit", async () => {
  const fleet = await releaseFleet();
  await addSites(fleet, SITES);
  await fleet.write("sites/s-1.yaml", `${fleet.read("sites/s-1.yaml")}values: { skerry-site: { NAME: Kiel } }\n`);
  await fleet.ok("site", "sign", "sites/s-1.yaml", ...ADA);
  await fleet.write("sites/s-2.json", fleet.read("sites/s-1.json").replace("s-1", "s-2"));
  await fleet.write("bundles/pos/manifests/till.yaml", TILL_YAML.replace("yes", "maybe"));
  fleet.commit("Name a shop");
  const change = fleet.git("rev-parse", "HEAD").trim();
  // This may be the id of a site that has no record yet.
  const { err } = await fleet.skerry("network", "set", "kiel", "--keepalive", "20s", ...ADA);
  expect(err.join()).toContain("there is no site kiel");
  expect(await fleet.ok("site", "label", "KIEL", "region=east", ...ADA)).toContain("sign s-1: region: south -> east");
  await fleet.ok("release", "pos", ...ADA);
  expect(fleet.git("log", "-1", "--format=%B", "rollouts")).toContain(`Skerry-Cause: pos ${change}`);
  await fleet.ok("bundle", "render", "pos@1.4.2", "--site", "Kiel");
  expect(await fleet.ok("site", "retire", "Kiel", "--reason", "closed", ...ADA)).toContain("retire s-1");
});
