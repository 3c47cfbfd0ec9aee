import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import type { Clone } from "../../lab/git/pull-requests.ts";
import { boxOf } from "../../support/fleet.ts";
import { ADA } from "../release/release-fleet.ts";
import { SET, secretFleet } from "../secrets/secret-fleet.ts";
import { replicas, rolloutYaml, teamOf } from "./team.ts";

/** s-1 and s-2 are in the south, and s-3 is in the north. */
async function sites({ hasApplied = true } = {}) {
  const made = await secretFleet();
  if (hasApplied) await made.fleet.ok("apply", ...ADA);
  const team = teamOf(made.fleet);
  /** Ada has the key for sites, and reads the secrets. */
  const asAda = async (args: readonly string[], input = ""): Promise<string> => {
    const clone = Object.assign(team.host.job(), { input, env: { HOME: join(made.fleet.base, "home-ada") } });
    const { code, text } = await clone.skerry(...args, ...team.key("ada"));
    expect(code, text).toBe(0);
    return text;
  };
  return { ...made, ...team, asAda, regionOf: (site: string) => made.recordOf(site).labels["region"] };
}

const move = (site: string, region: string) => (clone: Clone) =>
  clone.edit(`sites/${site}.yaml`, /region: \w+/, `region: ${region}`);

test("a label waits for the key for sites, and its revert sets it back", async () => {
  const { host, apply, ship, asAda, regionOf } = await sites();
  const branch = host.open(move("s-1", "east"));
  expect((await host.check(branch)).text).toMatch(
    /needs the key for sites \(ada\).*s-1: \/labels\/region: "south" -> "east"/s,
  );
  const merge = host.merge(branch);
  expect([await apply("bob"), regionOf("s-1")]).toEqual([expect.stringContaining("waiting: sign"), "south"]);
  expect(await asAda(["site", "label", "s-1", "region=west", "--dry-run"])).toContain("replaces committed edits");
  await apply();
  expect(regionOf("s-1")).toBe("east");
  await ship(host.revert(merge));
  expect(regionOf("s-1")).toBe("south");
});

test("commands that sign a site keep its merged edits, and sign none of them", async () => {
  const { host, apply, asAda, recordOf, values } = await sites();
  host.merge(host.open((clone) => [move("s-1", "east")(clone), clone.edit("sites/s-1.yaml", "[pos]", "[pos, menu]")]));
  await asAda([...SET, "--branch", "password", "--no-publish"], "a-password");
  expect(await host.check("password")).toMatchObject({ code: 0 });
  host.merge("password");
  await apply("bob");
  expect(await asAda(["site", "label", "s-1", "size=big"])).not.toContain("replaces");
  expect(recordOf("s-1")).toMatchObject({ labels: { region: "south", size: "big" }, bundles: ["pos"] });
  await apply();
  expect(recordOf("s-1")).toMatchObject({ labels: { region: "east", size: "big" }, bundles: ["pos", "menu"] });
  expect(values()[0]).toBe("a-password");
});

test("a broken draft is never replaced, and holds up only a command that must edit it", async () => {
  const { fleet, host, key, asAda } = await sites();
  host.merge(host.open((clone) => clone.edit("sites/s-1.yaml", /$/, "values: { pos: [\n")));
  await asAda(SET, "a-password");
  expect(await host.job().skerry("site", "label", "s-1", "size=big", ...key("ada"))).toMatchObject({
    code: 1,
    text: expect.stringContaining("its edits would be lost"),
  });
  expect(fleet.pushed("main", "sites/s-1.yaml")).toContain("values: { pos: [");
});

test("the plan of a branch fails if main has since changed what the branch has signed", async () => {
  const { host, key } = await sites();
  const merge = host.merge(host.open(move("s-1", "east")));
  await host.job().skerry("apply", "--branch", "signed", ...key("ada"));
  host.merge(host.revert(merge));
  expect(await host.check("signed")).toMatchObject({ code: 1, text: expect.stringContaining("says now") });
});

test("a wider delegation keeps a merged edit of the same list in root.yaml", async () => {
  const { fleet, host, asAda } = await sites();
  host.merge(host.open((clone) => clone.edit("root.yaml", "[shop]", "[shop, office]")));
  host.merge(host.open((clone) => clone.edit("bundles/pos/manifests/db.yaml", "shop", "bar")));
  await asAda(["release", "pos", "--delegate", "--accept", "missing-value:DB_PASSWORD"]);
  expect(parse(fleet.pushed("main", "root.yaml")).bundles[0].namespaces).toEqual(["shop", "office", "bar"]);
  expect(fleet.pushed("main", "root/2.json")).not.toContain("office");
});

test("the first job signs no stale draft, until a pull request asks for it", async () => {
  const { fleet, ship, regionOf } = await sites({ hasApplied: false });
  expect((await ship(move("s-1", "east"))).text).toMatch(/does not sign sites\/s-1.yaml/);
  await ship(move("s-2", "west"));
  expect([regionOf("s-1"), regionOf("s-2")]).toEqual(["south", "west"]);
  expect(fleet.pushed("main", "sites/s-1.yaml")).toContain("east");
  await ship((clone) => clone.edit("stale-drafts.txt", "sites/s-1.yaml\n", ""));
  expect(regionOf("s-1")).toBe("east");
});

test("no draft changes keys, floors, network settings or retirement, or holds up other sites", async () => {
  const { host, apply, recordOf, regionOf } = await sites();
  const more = "floors: { pos: [1, 9] }\nretired: true\nvalues: { skerry-network: { SKERRY_SITE_PROXY: x } }";
  const branch = host.open((clone) => {
    clone.edit("sites/s-1.yaml", /box: .*/, `box: ${boxOf("eve").recipient}\n${more}`);
    clone.edit("sites/s-2.yaml", /$/, "values: { pos: { TILLS: many } }\n");
    clone.edit("bundles/pos/bundle.yaml", /$/, "variables: { TILLS: { type: integer, default: 1 } }\n");
    move("s-3", "east")(clone);
  });
  const { code, text } = await host.check(branch);
  expect(code).toBe(1);
  for (const word of ["box", "floors", "retired", "values.skerry-network"])
    expect(text).toMatch(new RegExp(`does not take .*${word}`));
  expect(text).toContain("s-2 would refuse pos, because TILLS");
  host.merge(branch);
  await apply("ada", 1);
  expect([recordOf("s-1").number, recordOf("s-2").number, regionOf("s-3")]).toEqual([1, 1, "east"]);
});

test("with --no-publish, a signed record waits for its merge, and cannot be reverted or deleted", async () => {
  const { host, apply, asAda, regionOf } = await sites();
  await asAda(["site", "label", "s-1", "region=east", "--branch", "label", "--no-publish"]);
  await apply();
  expect(regionOf("s-1")).toBe("south");
  const merge = host.merge("label");
  await apply("eve");
  expect(regionOf("s-1")).toBe("east");
  expect(await host.check(host.revert(merge))).toMatchObject({
    code: 1,
    text: expect.stringContaining("revert only sites/s-1.yaml"),
  });
  expect(await host.check(host.open((clone) => clone.git("rm", "sites/s-2.*")))).toMatchObject({
    code: 1,
    text: expect.stringContaining("skerry site retire s-2"),
  });
});

test("a record that a closed pull request has published can be set back", async () => {
  const { host, apply, ship, asAda, regionOf } = await sites();
  expect(await asAda(["site", "label", "s-1", "region=east", "--branch", "label"])).toContain(
    "even if label is never merged",
  );
  host.origin.git("branch", "-D", "label");
  const [, commit = ""] = /git checkout (\w+) -- 'sites\/s-1.\*'/.exec(await apply("ada", 1)) ?? [];
  await ship((clone) => clone.git("checkout", commit, "--", "sites/s-1.*"));
  expect(regionOf("s-1")).toBe("south");
});

test("a site that moves while its new region's secret is rotated gets the new password", async () => {
  const { host, apply, asAda, values } = await sites();
  const north = [...SET, "-l", "region=north"];
  await asAda(north, "first-password");
  await asAda([...north, "--branch", "rotate", "--no-publish"], "second-password");
  await asAda(["site", "label", "s-1", "region=north", "--branch", "move", "--no-publish"]);
  const rotation = host.merge("rotate");
  const { text, markdown } = await host.check("move");
  expect(text).toMatch(/needs the key of a reader.*s-1: a new secret value for pos\/DB_PASSWORD/s);
  expect(text + markdown).not.toMatch(/-password|AGE ENCRYPTED/);
  host.merge("move");
  expect(await apply()).toContain("needs the key of a reader");
  await asAda(["apply"]);
  expect(values()).toEqual(["second-password", null, "second-password"]);

  const revert = host.revert(rotation);
  expect(await host.check(revert)).toMatchObject({ code: 1, text: expect.stringContaining("skerry secret revert") });
  host.merge(revert);
  await apply("ada", 1);
  expect(values()).toEqual(["second-password", null, "second-password"]);
});

test("a version waits for the secret that a merged label gives to a site", async () => {
  const { host, ship, asAda, values } = await sites();
  await asAda([...SET, "-l", "region=south"], "south-password");
  const { text } = await ship((clone) => {
    move("s-3", "south")(clone);
    clone.write("rollouts/pos.yaml", rolloutYaml("pos"));
  });
  expect(text).toContain("needs the merged values of s-3");
  expect(host.origin.git("branch", "--list", "bundles/pos")).toBe("");
  await asAda(["apply"]);
  expect([values()[2], host.origin.git("branch", "--list", "bundles/pos")]).toEqual(["south-password", "bundles/pos"]);
});

test("a revert goes forward if a secret has changed since its target", async () => {
  const { host, ship, asAda, versionIn } = await sites();
  await asAda(SET, "first-password");
  await ship((clone) => clone.write("rollouts/pos.yaml", rolloutYaml("pos")));
  const bad = await ship(replicas(3));
  await asAda([...SET, "-l", "region=north"], "second-password");
  expect((await ship(host.revert(bad.commit))).text).toContain("because secrets of s-3 have changed since 1.4.2");
  expect(versionIn()).toBe("1.4.4");
});
