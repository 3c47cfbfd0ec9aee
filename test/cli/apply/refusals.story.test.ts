/** There is one way to overrule a refusal. An object that changes its bundle stands for all harms. */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Clone } from "../../lab/git/pull-requests.ts";
import { ADA, addSites, harmsIn, ONE_SIGNER, preparedFleet, type ReleaseFleet } from "../release/release-fleet.ts";
import { replicas, rolloutYaml, SOURCE, SOURCE_YAML, teamOf } from "./team.ts";

const map = (name: string): string =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: ${name}, namespace: shop }\ndata: { v: "1" }\n`;

function threeBundles(): Promise<ReleaseFleet> {
  return preparedFleet(ONE_SIGNER.replace("pattern: pos", 'pattern: "p*"'), "three bundles", async (fleet) => {
    for (const bundle of ["pos", "printer", "prices"]) {
      await fleet.write(`bundles/${bundle}/bundle.yaml`, SOURCE_YAML.replace("pos", bundle));
      await fleet.write(`bundles/${bundle}/manifests/own.yaml`, map(`of-${bundle}`));
      await fleet.write(`rollouts/${bundle}.yaml`, rolloutYaml(bundle));
    }
    for (const name of ["spooler", "queue"]) await fleet.write(`bundles/pos/manifests/${name}.yaml`, map(name));
    await addSites(fleet, { "s-1": "env: prod" });
    for (const bundle of ["printer", "prices"]) await fleet.ok("bundle", "add", bundle, ...ADA);
    await fleet.ok("apply", ...ADA);
  });
}

const move = (name: string) => (clone: Pick<Clone, "folder" | "write">) => {
  rmSync(join(clone.folder, `bundles/pos/manifests/${name}.yaml`));
  return clone.write(`bundles/printer/manifests/${name}.yaml`, map(name));
};

test("in a terminal, a refusal changes nothing, and --accept excuses only the harm that it names", async () => {
  const fleet = await threeBundles();
  await move("spooler")(fleet);
  const before = [fleet.refs(), fleet.git("rev-parse", "HEAD"), fleet.git("status", "--porcelain")];
  const refused = await fleet.skerry("release", "pos", ...ADA);
  const [name = ""] = harmsIn(refused.err);
  const other = await fleet.skerry("release", "pos", "--accept", "unsafe-move:printer", ...ADA);
  expect([refused.code, other.code]).toEqual([1, 1]);
  expect([fleet.refs(), fleet.git("rev-parse", "HEAD"), fleet.git("status", "--porcelain")]).toEqual(before);

  await fleet.ok("release", "pos", "--accept", name, ...ADA);
  expect(fleet.pushed("main", SOURCE)).toContain(name);
  expect(fleet.newest().version).toBe("1.4.3");
  await move("queue")(fleet);
  expect((await fleet.skerry("release", "pos", ...ADA)).code).toBe(1);
});

test("a name that a released version has used excuses no later harm, and `bundle remove` needs no name", async () => {
  const fleet = await threeBundles();
  const file = "bundles/pos/manifests/till.yaml";
  const selects = (app: string) => fleet.write(file, fleet.read(file).replaceAll(/\{ app: \w+/g, `{ app: ${app}`));
  await selects("first");
  const [name = ""] = harmsIn((await fleet.skerry("release", "pos", ...ADA)).err);
  await fleet.ok("release", "pos", "--accept", name, ...ADA);
  await selects("second");
  expect(harmsIn((await fleet.skerry("release", "pos", ...ADA)).err)).toEqual([`${name}:2`]);
  await fleet.ok("release", "pos", "--accept", `${name}:2`, ...ADA);

  await fleet.ok("bundle", "remove", "pos", ...ADA);
  expect(fleet.pushed("main", SOURCE)).toContain("removal:pos");
});

test("a plan fails where `apply` refuses, which holds up nothing else, and a line in bundle.yaml overrules both", async () => {
  const { fleet, host, apply, versionIn } = teamOf(await threeBundles());
  const branch = host.open((clone) => {
    move("spooler")(clone);
    clone.edit("bundles/prices/manifests/own.yaml", '"1"', '"2"');
    clone.edit("sites/s-1.yaml", "env: prod", "env: lab");
  });
  const plan = await host.check(branch);
  expect(plan.code).toBe(1);
  host.merge(branch);
  const names = harmsIn(await apply("ada", 1));
  expect(names).toEqual(harmsIn(plan.text));
  expect(["pos", "printer", "prices"].map(versionIn)).toEqual(["1.4.2", "1.4.2", "1.4.3"]);
  expect(fleet.pushed("main", "sites/s-1.json")).toContain('"env":"lab"');

  const accepting = host.open((clone) => {
    for (const file of [SOURCE, "bundles/printer/bundle.yaml"])
      clone.edit(file, /$/, `accept: [${names.join(", ")}]\n`);
  });
  expect((await host.check(accepting)).code).toBe(0);
  host.merge(accepting);
  await apply();
  expect(["pos", "printer"].map(versionIn)).toEqual(["1.4.3", "1.4.3"]);
});

test("no refusal stops a rollback, but the title of a revert excuses no new version", async () => {
  const { host, apply, ship, versionIn } = teamOf(await threeBundles());
  const moving = host.merge(host.open(move("spooler")));
  const names = harmsIn(await apply("ada", 1));
  await ship((clone) => {
    for (const file of [SOURCE, "bundles/printer/bundle.yaml"])
      clone.edit(file, /$/, `accept: [${names.join(", ")}]\n`);
  });
  await ship(replicas(3));
  host.merge(host.revert(moving));
  const text = await apply("ada", 1);
  expect(text).toMatch(/^warning: these objects leave the bundle printer/m);
  expect(text).toMatch(/^error: policy: these objects leave the bundle printer/m);
  expect(["pos", "printer"].map(versionIn)).toEqual(["1.4.4", "1.4.2"]);
});
