import { afterAll, beforeAll, expect, test } from "vitest";
import { readBundleSource } from "../../../cli/build/bundle-source.ts";
import { refuseRequirementCycle } from "../../../cli/build/checks/requirements.ts";
import type { BundleHistory } from "../../../cli/git/bundle-history.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { BUNDLE_YAML, type FleetFixture, fleetFixture, TILL_YAML } from "../fleet-fixture.ts";

let fleet: FleetFixture;
beforeAll(async () => {
  fleet = await fleetFixture();
});
afterAll(() => fleet.remove());

const yaml = (name: string, ...needs: readonly string[]) => {
  const lines = needs.map((bundle) => `  - { bundle: ${bundle}, atLeast: 1.0.0 }\n`);
  const own = BUNDLE_YAML.replace("name: pos", `name: ${name}`);
  return lines.length === 0 ? own : `${own}requires:\n${lines.join("")}`;
};

type Bundles = Readonly<Record<string, readonly string[]>>;

/**
 * The error for `pos` in a commit with these bundles. `published`: requirements of the newest
 * published versions.
 */
async function check(committed: Bundles, published: Bundles = {}): Promise<string> {
  for (const [name, needs] of Object.entries(committed))
    await fleet.write(`bundles/${name}/bundle.yaml`, yaml(name, ...needs));
  fleet.commit("bundles");
  const treeish = fleet.git("rev-parse", "HEAD").trim();
  const readHistory = async (name: string): Promise<BundleHistory> => {
    const requires = (published[name] ?? []).map((bundle) => ({ bundle, atLeast: "1.0.0" }));
    const manifest = { version: "3.2.1", requires } as Partial<BundleManifest> as BundleManifest;
    const versions = name in published ? [{ commit: treeish, digest: "", manifest }] : [];
    return { head: null, versions, archived: [] };
  };
  const source = readBundleSource(yaml("pos", ...(committed["pos"] ?? [])), "bundles/pos/bundle.yaml");
  const folder = { folder: fleet.folder, treeish, path: "bundles/pos" };
  const result = await refuseRequirementCycle(folder, source, readHistory).then(
    () => "valid",
    (error: Error & { where?: string }) => `${error.message} (${error.where})`,
  );
  fleet.git("rm", "-r", "--quiet", ...Object.keys(committed).map((name) => `bundles/${name}`));
  return result;
}

test("a cycle of three bundles is refused", async () => {
  expect(await check({ pos: ["paper", "base"], paper: [], base: ["net"], net: ["base", "pos"] })).toBe(
    "the bundles require each other: pos requires base (bundles/pos/bundle.yaml:8 /requires/1), " +
      "base requires net (bundles/base/bundle.yaml:7 /requires/0), net requires pos (bundles/net/bundle.yaml:8 /requires/1)" +
      " (bundles/pos/bundle.yaml:8 /requires/1)",
  );
});

test("a cycle through a published bundle is refused", async () => {
  expect(await check({ pos: ["base"] }, { base: ["net"], net: ["pos"] })).toContain(
    "base requires net (base@3.2.1), net requires pos (net@3.2.1)",
  );
});

test("the commit counts more than the published version", async () => {
  expect(await check({ pos: ["base"], base: [] }, { base: ["pos"] })).toBe("valid");
});

test("an error in the source of a required bundle is not an error of this bundle", async () => {
  expect(await check({ pos: ["base"], base: ["Not A Name"] })).toBe("valid");
});

test("a shared requirement is valid, and so is a cycle of other bundles", async () => {
  expect(await check({ pos: ["a", "b"], a: ["net"], b: ["net"], net: [] })).toBe("valid");
  expect(await check({ pos: ["a"], a: ["b"], b: ["a"] })).toBe("valid");
});

test("versions that `atLeast` cannot compare are refused, because sites would wait forever", async () => {
  const source = yaml("pos", "base", "net").replace("version: 1.4.2", "version: v1.4.2");
  await fleet.write("bundles/pos/bundle.yaml", source);
  await fleet.write("bundles/base/bundle.yaml", yaml("base").replace("version: 1.4.2", "version: 2026-11"));
  await fleet.write("bundles/net/bundle.yaml", yaml("net").replace("version: 1.4.2", "version: v2.0.0"));
  await fleet.write("bundles/pos/manifests/till.yaml", TILL_YAML);
  fleet.commit("versions");
  expect(await fleet.skerry("bundle", "build", "bundles/pos")).toMatchObject({
    code: 1,
    err: [
      expect.stringMatching(/^policy: base has version 2026-11, .*bundle\.yaml:7 .*--accept unmet-requirement:base:/),
    ],
  });
  fleet.git("reset", "--quiet", "--hard", "HEAD^");
});

test("`skerry bundle build` refuses a cycle", async () => {
  for (const [name, needs] of Object.entries({ pos: ["base"], base: ["pos"] }))
    await fleet.write(`bundles/${name}/bundle.yaml`, yaml(name, ...needs));
  await fleet.write(
    "bundles/pos/manifests/a.yaml",
    "{ apiVersion: v1, kind: ConfigMap, metadata: { name: a, namespace: shop } }",
  );
  fleet.commit("a cycle");
  const { code, err } = await fleet.skerry("bundle", "build", "bundles/pos");
  expect([code, err.length]).toEqual([1, 1]);
  expect(err[0]).toContain("the bundles require each other: pos requires base");
});
