import { Ajv } from "ajv";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { startFakeRegistry } from "../build/fake-registry.ts";
import { BUNDLE_YAML, TILL_YAML } from "../fleet-fixture.ts";
import { ADA, addSites, releaseFleet, SIGNAGE_YAML } from "./release-fleet.ts";

const WITHOUT_NAMESPACE = "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: menu }\n";
const objectsIn = (lines: string[]): unknown[] => lines.map((line) => JSON.parse(line));

test("a folder of manifests is checked and rendered without bundle.yaml, namespace, lock, commit or key", async () => {
  const fleet = await releaseFleet();
  const image = "127.0.0.1:1/web:1";
  await fleet.write(
    "bundles/web/app.yaml",
    TILL_YAML.replaceAll(/(?:, |\n +)namespace: shop/g, "").replace(/image: .*/, `image: ${image}`),
  );
  const before = fleet.git("status", "--porcelain", "-uall", "--ignored");
  expect(await fleet.skerry("bundle", "check", "bundles/web")).toMatchObject({
    code: 0,
    err: [],
  });
  expect(objectsIn(await fleet.ok("bundle", "render", "bundles/web"))[0]).toMatchObject({
    metadata: { namespace: "web" },
    spec: { template: { spec: { containers: [{ image }] } } },
  });
  expect(fleet.git("status", "--porcelain", "-uall", "--ignored")).toBe(before);
});

test("an object without a namespace joins the others, unless they have several", async () => {
  const fleet = await releaseFleet();
  await fleet.write("bundles/web/a.yaml", `${WITHOUT_NAMESPACE}---\n${SIGNAGE_YAML}`);
  const inSignage = { metadata: { namespace: "signage" } };
  expect(objectsIn(await fleet.ok("bundle", "render", "bundles/web"))).toMatchObject([inSignage, inSignage]);
  await fleet.write("bundles/web/b.yaml", SIGNAGE_YAML.replace("signage", "other"));
  expect((await fleet.skerry("bundle", "check", "bundles/web")).err.join()).toContain("write metadata.namespace");
});

test("uncommitted changes are rendered for a site, and for labels", async () => {
  const fleet = await releaseFleet();
  await addSites(fleet, { "s-1": "role: store, region: north" });
  await fleet.write(
    "bundles/pos/bundle.yaml",
    `${BUNDLE_YAML}variables: { REGION: { label: region } }\nsecretVariables: [PIN]\n`,
  );
  await fleet.write(
    "bundles/pos/manifests/till.yaml",
    SIGNAGE_YAML.replace("signage", "shop").replace("hello", '"${REGION}"'),
  );
  const render = async (...args: string[]) => objectsIn(await fleet.ok("bundle", "render", "bundles/pos", ...args));
  expect(await render("--site", "s-1")).toMatchObject([{ data: { text: "north" } }]);
  const secret =
    'apiVersion: v1\nkind: Secret\nmetadata: { name: pin, namespace: shop }\nstringData: { pin: "${PIN}" }\n';
  await fleet.write("bundles/pos/manifests/vault.yaml", secret);
  expect(await render("--labels", "role=store,region=south")).toMatchObject([
    { data: { text: "south" } },
    { data: { pin: expect.stringMatching(/^sealed:/) } },
  ]);
  expect((await fleet.skerry("bundle", "render", "bundles/pos", "--labels", "role=depot")).err.join()).toMatch(
    /scope does not include.*role=depot/,
  );
});

test("the schemas for editors accept real files and find a misspelt key, and a new file points to its schema", async () => {
  const fleet = await releaseFleet();
  for (const [kind, file] of [
    ["bundle", "bundles/pos/bundle.yaml"],
    ["site", "../site.yaml"],
  ] as const) {
    const schema = (await fleet.ok(kind, "schema")).join("\n");
    const isValid = new Ajv({ strict: false }).compile(JSON.parse(schema));
    expect([isValid(parse(fleet.read(file))), isValid(parse(`${fleet.read(file)}\nlables: {}`))]).toEqual([
      true,
      false,
    ]);
    await fleet.write(`schemas/${kind}.schema.json`, schema);
  }
  await fleet.ok("bundle", "init", "web");
  expect(fleet.read("bundles/web/bundle.yaml")).toContain(
    "# yaml-language-server: $schema=../../schemas/bundle.schema.json\n",
  );
});

test("a value or label that a site would refuse is not signed, unless the next version declares it", async () => {
  const fleet = await releaseFleet();
  await addSites(fleet, { "s-1": "role: store" });
  const source = `${BUNDLE_YAML}variables:\n  LIMIT: { type: integer, default: 1 }\n  SIZE: { label: size, enum: [s, m], default: s }\n`;
  await fleet.write("bundles/pos/bundle.yaml", source);
  await fleet.ok("release", "pos", ...ADA);
  const [draft, record] = [fleet.read("sites/s-1.yaml"), fleet.read("sites/s-1.json")];
  expect((await fleet.skerry("site", "label", "s-1", "size=xl", ...ADA)).err.join()).toMatch(
    /s-1 would refuse pos.*"xl"/,
  );
  const sign = async (values: string) => {
    await fleet.write("sites/s-1.yaml", `${draft}values: { pos: { ${values} } }\n`);
    return await fleet.skerry("site", "sign", "sites/s-1.yaml", ...ADA);
  };
  expect(await sign('LIMIT: "1,200", NEXT: a')).toMatchObject({
    code: 1,
    err: [
      expect.stringMatching(/^variable: s-1 would refuse pos.*LIMIT: "1,200"/),
      expect.stringMatching(/NEXT, which the bundle does not declare/),
    ],
  });
  expect(fleet.read("sites/s-1.json")).toBe(record);
  await fleet.write("bundles/pos/bundle.yaml", `${source}  NEXT: { enum: [a] }\n`);
  expect(await sign("LIMIT: 1200, NEXT: a")).toMatchObject({ code: 0 });
  await fleet.write("bundles/pos/bundle.yaml", `${source.replace("default: 1", "max: 9")}  NEXT: { enum: [a] }\n`);
  expect(await fleet.skerry("release", "pos", "--dry-run")).toMatchObject({
    code: 1,
    err: expect.arrayContaining([expect.stringMatching(/s-1 would refuse pos.*LIMIT: 1200/)]),
  });
});

test("the advice for a tag that was pushed again works, and so does `from` with the last version", async () => {
  const [fleet, registry] = [await releaseFleet(), await startFakeRegistry()];
  onTestFinished(() => registry.stop());
  const [first, second] = [`sha256:${"1".repeat(64)}`, `sha256:${"2".repeat(64)}`];
  registry.tags.set("till:dev", first);
  await fleet.write(
    "bundles/pos/manifests/till.yaml",
    TILL_YAML.replace(/image: .*/, `image: ${registry.host}/till:dev`),
  );
  await fleet.ok("release", "pos", ...ADA);
  registry.tags.set("till:dev", second);
  const [, advice = ""] =
    /pushed a tag again, run `skerry (.*?)`/.exec((await fleet.skerry("release", "pos")).err.join()) ?? [];
  await fleet.ok(...advice.split(" "));
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}from: 1.4.2\n`);
  await fleet.ok("bundle", "check", "bundles/pos");
  await fleet.ok("release", "pos", ...ADA);
  expect(fleet.newest()).toMatchObject({ version: "1.4.3", from: [1, 1], images: [{ digest: second }] });
});

test("a required value is missed by a release, checked in a list of sites, and cannot be removed", async () => {
  const fleet = await releaseFleet();
  await addSites(fleet, { "s-1": "role: store" });
  const draft = fleet.read("sites/s-1.yaml");
  await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML}variables: { LIMIT: { type: integer } }\n`);
  const warnings = async (): Promise<string> => (await fleet.skerry("release", "pos", "--dry-run")).err.join();
  expect(await warnings()).toContain("LIMIT has no value at s-1");
  const add = async (cell: string) => {
    await fleet.write("../list.csv", `site,bundles,value:pos/LIMIT\ns-1,pos,${cell}\n`);
    return await fleet.skerry("bundle", "add", "pos", "--from", "../list.csv", ...ADA);
  };
  const refs = fleet.refs();
  expect(await add('"1,200"')).toMatchObject({ code: 1, err: [expect.stringContaining('pos/LIMIT "1,200"')] });
  expect(fleet.refs()).toBe(refs);
  expect(await add("1200")).toMatchObject({ code: 0 });
  expect(await warnings()).not.toContain("LIMIT");
  await fleet.write("sites/s-1.yaml", draft);
  expect(await fleet.skerry("site", "sign", "sites/s-1.yaml", ...ADA)).toMatchObject({
    code: 1,
    err: [expect.stringContaining("s-1 would refuse pos, because LIMIT has no value")],
  });
});
