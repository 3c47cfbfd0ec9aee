import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { parse as parseCsv } from "csv-parse/sync";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { parseAllDocuments } from "yaml";
import { BUNDLE_YAML, buildAndSign, type FleetFixture, fleetFixture, TILL_YAML } from "./fleet-fixture.ts";

let fleet: FleetFixture;
let digests: string[];
beforeAll(async () => {
  fleet = await fleetFixture();
  await buildAndSign(fleet, "1.4.2");
  await fleet.skerry("bundle", "publish", "pos@1.4.2");
  await fleet.write(
    "bundles/pos/bundle.yaml",
    `${BUNDLE_YAML.replace("1.4.2", "1.5.0")}prune: { share: 30% }\nfrom: 1.4.2\n`,
  );
  const config = "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: new, namespace: shop }\n";
  const changed = TILL_YAML.replace("replicas: 2", "replicas: 3").replace("/till:1.4.2", "/till:1.5.0");
  await fleet.write("bundles/pos/manifests/till.yaml", `${changed.slice(0, changed.indexOf("---"))}---\n${config}`);
  fleet.commit("1.5.0");
  await fleet.skerry("bundle", "build", "bundles/pos");
  await fleet.skerry("bundle", "sign", "pos@1.5.0", "--key", "../ada");
  await fleet.skerry("bundle", "sign", "pos@1.5.0", "--key", "../eve", "--as", "bob");
  digests = await Promise.all(
    ["1.5.0", "1.4.2"].map(async (version) => {
      return JSON.parse((await fleet.skerry("bundle", "show", `pos@${version}`, "-o", "json")).out[0] ?? "").digest;
    }),
  );
});
afterAll(() => fleet.remove());

test("ls lists built versions before published ones", async () => {
  const lines = [
    `pos@1.5.0  1.2  sha256:${digests[0]?.slice(0, 12)}  built`,
    `pos@1.4.2  1.1  sha256:${digests[1]?.slice(0, 12)}  published`,
  ];
  expect(await fleet.skerry("bundle", "ls")).toEqual({ code: 0, out: lines, err: [] });
  expect((await fleet.skerry("bundle", "ls", "pos")).out).toEqual(lines);
  expect((await fleet.skerry("bundle", "ls", "other")).out).toEqual([]);
});

describe("show", () => {
  test("prints signers, commit and files; a signature by an unknown key does not count", async () => {
    const published = (await fleet.skerry("bundle", "show", "pos@1.4.2")).out;
    expect(published).toContain("version    pos@1.4.2 1.1, published");
    expect(published).toContain("signed by  ada, bob (root 1 requires 2)");
    expect(published.join("\n")).toMatch(/^commit {5}[0-9a-f]{40} bundles\/pos of \//m);
    expect(published).toContain("file       00-deployment-till.json (413 bytes)");
    const built = (await fleet.skerry("bundle", "show", "pos@1.5.0")).out;
    expect(built).toContain("version    pos@1.5.0 1.2, built");
    expect(built).toEqual(expect.arrayContaining(["floor      1.4.2", "from       1.4.2"]));
    expect(built).toContain("signed by  ada (root 1 requires 2)");
  });

  test("-o json prints the signed manifest", async () => {
    const { out } = await fleet.skerry("bundle", "show", "pos@1.5.0", "-o", "json");
    const shown = JSON.parse(out[0] ?? "");
    expect(shown).toMatchObject({ state: "built", signedBy: { keys: ["ada"], threshold: 2 } });
    const file = join(fleet.folder, ".skerry/pos/1.5.0/bundle.json");
    expect(shown.manifest).toEqual(JSON.parse(await readFile(file, "utf8")));
  });

  test("fails for a version that does not exist", async () => {
    expect(await fleet.skerry("bundle", "show", "pos@9.9.9")).toMatchObject({
      code: 1,
      err: [expect.stringMatching(/^not-found: pos@9\.9\.9/)],
    });
  });
});

test("render prints the objects of a site, with the values of its record", async () => {
  expect(await fleet.skerry("bundle", "render", "pos@1.4.2", "--site", "s-0017")).toMatchObject({
    code: 1,
    err: [expect.stringMatching(/^not-found: /)],
  });
  await fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada");
  const metadata = { labels: { "skerry.dev/bundle": "pos" }, name: "till", namespace: "shop" };
  const annotations = { "skerry.dev/restart-on-change": "true" };
  const labels = { app: "till" };
  const containers = [{ image: `registry.example.com/till:1.4.2@sha256:${"a1".repeat(32)}`, name: "till" }];
  const template = { metadata: { labels }, spec: { containers } };
  const spec = { replicas: 2, selector: { matchLabels: labels }, template };
  const objects = [
    { apiVersion: "apps/v1", kind: "Deployment", metadata: { annotations, ...metadata }, spec },
    { apiVersion: "v1", data: { greeting: "yes" }, kind: "ConfigMap", metadata },
  ];
  const out = objects.map((object) => JSON.stringify(object));
  expect(await fleet.skerry("bundle", "render", "pos@1.4.2", "--site", "s-0017")).toEqual({ code: 0, out, err: [] });
  const render = async (format: string) =>
    (await fleet.skerry("bundle", "render", "pos@1.4.2", "--site", "s-0017", "-o", format)).out.join("\n");
  // kubectl reads YAML 1.1, in which `yes` without quotes is a boolean.
  expect(parseAllDocuments(await render("yaml"), { version: "1.1" }).map((each) => each.toJS())).toEqual(objects);
  expect(parseCsv(await render("csv"), { columns: true })).toMatchObject([
    { kind: "Deployment", data: "" },
    { kind: "ConfigMap", data: '{"greeting":"yes"}' },
  ]);
  // A built version needs no valid signatures yet.
  const next = await fleet.skerry("bundle", "render", "pos@1.5.0", "--site", "s-0017");
  expect(next).toMatchObject({ code: 0, err: [] });
  expect(next.out.map((line) => JSON.parse(line).metadata.name)).toEqual(["till", "new"]);
});

test("diff lists changed objects and fields", async () => {
  expect((await fleet.skerry("bundle", "diff", "pos@1.4.2", "pos@1.5.0")).out).toEqual([
    "~ apps/v1 Deployment shop/till (restarts its Pods)",
    "    /spec/replicas: 2 -> 3",
    "    image of till: registry.example.com/till:1.4.2 -> registry.example.com/till:1.5.0",
    "~ bundle.json",
    '    /from: (none) -> "1.4.2"',
    '    /prune/share: "50%" -> "30%"',
    "+ v1 ConfigMap shop/new",
    "    + apiVersion: v1",
    "    + kind: ConfigMap",
    "    + metadata:",
    "    +   name: new",
    "    +   namespace: shop",
    "- v1 ConfigMap shop/till",
  ]);
  expect((await fleet.skerry("bundle", "diff", "pos@1.4.2", "pos@1.4.2")).out).toEqual(["no differences"]);
});

describe("init", () => {
  test("creates a bundle that builds, and replaces no existing one", async () => {
    const before = fleet.git("rev-parse", "HEAD").trim();
    fleet.git("rm", "-r", "--quiet", "bundles/pos");
    expect((await fleet.skerry("bundle", "init", "pos")).out).toEqual([
      "bundles/pos/manifests/hello.yaml",
      "bundles/pos/bundle.yaml",
    ]);
    fleet.commit("a new bundle");
    expect(await fleet.skerry("bundle", "build", "bundles/pos")).toMatchObject({ code: 0, err: [] });
    expect((await fleet.skerry("bundle", "init", "pos")).code).toBe(2);
    fleet.git("reset", "--quiet", "--hard", before);
  });

  test("repeats an interrupted call, but does not replace other files", async () => {
    const before = fleet.git("rev-parse", "HEAD").trim();
    fleet.git("rm", "-r", "--quiet", "bundles/pos");
    await fleet.skerry("bundle", "init", "pos");
    await rm(join(fleet.folder, "bundles/pos/bundle.yaml"));
    await fleet.write("bundles/pos/.bundle.yaml.unfinished", "kind: Bund");
    expect((await fleet.skerry("bundle", "init", "pos")).code).toBe(0);
    await rm(join(fleet.folder, "bundles/pos/bundle.yaml"));
    await fleet.write("bundles/pos/manifests/hello.yaml", "# mine\n");
    expect((await fleet.skerry("bundle", "init", "pos")).code).toBe(2);
    await rm(join(fleet.folder, "bundles/pos"), { recursive: true });
    fleet.git("reset", "--quiet", "--hard", before);
  });

  test("works before the root knows the bundle, and so does a check with the rights of a first release", async () => {
    const check = () => fleet.skerry("bundle", "check", "bundles/other");
    expect(await fleet.skerry("bundle", "init", "other")).toMatchObject({ code: 0, err: [] });
    expect(await check()).toEqual({ code: 0, out: ["bundles/other: no errors"], err: [] });
    const manifest = "{ apiVersion: v1, kind: ConfigMap, metadata: { name: a, namespace: kube-system } }";
    await fleet.write("bundles/other/manifests/a.yaml", manifest);
    expect((await check()).err[0]).toMatch(/^privilege: /);
    await rm(join(fleet.folder, "bundles/other"), { recursive: true });
  });

  test("refuses an invalid name", async () => {
    expect((await fleet.skerry("bundle", "init", "../x")).code).toBe(2);
  });

  test("the keys in its comments are valid", async () => {
    const before = fleet.git("rev-parse", "HEAD").trim();
    fleet.git("rm", "-r", "--quiet", "bundles/pos");
    await fleet.skerry("bundle", "init", "pos");
    const text = await readFile(join(fleet.folder, "bundles/pos/bundle.yaml"), "utf8");
    const keys = text.replaceAll(/^# (?=(?:variables|checks|requires|health|plainSecrets|overlays):| {2})/gm, "");
    await fleet.write("bundles/pos/bundle.yaml", keys);
    await fleet.write(
      "bundles/pos/overlays/north.yaml",
      "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: pos, namespace: shop }\ndata: { region: '${REGION} ${REPLICAS}' }\n",
    );
    fleet.commit("all of it");
    expect(await fleet.skerry("bundle", "build", "bundles/pos")).toMatchObject({ code: 0, err: [] });
    fleet.git("reset", "--quiet", "--hard", before);
  });
});
