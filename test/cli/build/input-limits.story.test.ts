import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { expect, test } from "vitest";
import { textsIn } from "../../../cli/build/content/chart-files.ts";
import { requireBoundedYaml } from "../../../cli/build/content/input-limits.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { bundleYaml, chartYaml, useChartFleet } from "./chart-fleet.ts";
import { NESTED_ALIASES } from "./nested-aliases.ts";

const { build } = useChartFleet({});
const OBJECT = "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a, namespace: shop }\n";
const KUSTOMIZED = {
  "bundle.yaml": bundleYaml("kustomize: app"),
  "app/a.yaml": OBJECT,
  "app/large.txt": NESTED_ALIASES,
};

test.each([
  ["after a duplicate key and a tag", `b: 1\nb: !x 2\n${NESTED_ALIASES}`],
  ["across documents", NESTED_ALIASES.replaceAll("\n", "\n---\n")],
  ["in UTF-16", Buffer.from(`\uFEFF${NESTED_ALIASES}`, "utf16le")],
  ["inside their own anchor", "a: &a [*a]"],
])("finds aliases %s", (_, text) => {
  expect(() => requireBoundedYaml(text, "a.yaml")).toThrow("the aliases of this file expand");
});

test("leaves a syntax error to the tool, unless the file has many aliases", () => {
  expect(() => requireBoundedYaml("a: &a 1\nb: *a\n---\n[", "a.yaml")).not.toThrow();
  expect(() => requireBoundedYaml(`${NESTED_ALIASES}---\n[`, "a.yaml")).toThrow("not YAML");
});

test.each([
  ["resources: [large.txt]", "large.txt:5"],
  ["patches: [{ path: large.txt }]", "large.txt:5"],
  ["transformers: [plugin.yaml]", "large.txt:5"],
  [`patches: [{ patch: ${JSON.stringify(NESTED_ALIASES)} }]`, "kustomization.yaml, in patch:5"],
])("kustomize gets no file with too many aliases, case %#", async (settings, where) => {
  const plugin = "{ apiVersion: builtin, kind: PatchTransformer, metadata: { name: a }, path: large.txt }";
  const { err } = await build({ ...KUSTOMIZED, "app/plugin.yaml": plugin, "app/kustomization.yaml": settings });
  expect(err[0]).toMatch(new RegExp(`^too-large: .*bundles/pos/app/${where}`));
});

test("a file that kustomize only copies may have any content", async () => {
  const settings = "configMapGenerator: [{ name: b, namespace: shop, files: [large.txt] }]";
  const { objects } = await build({ ...KUSTOMIZED, "app/kustomization.yaml": settings });
  expect(objects).toMatchObject([{ data: { "large.txt": NESTED_ALIASES } }]);
});

test.each(["values.yaml", "chart/Chart.yaml", "chart/charts/db/values.yaml"])(
  "Helm gets no %s with too many aliases",
  async (file) => {
    const { err } = await build({
      "bundle.yaml": bundleYaml("helm: chart, values: values.yaml, namespace: shop"),
      "values.yaml": "a: 1\n",
      "chart/Chart.yaml": chartYaml("till"),
      "chart/templates/a.yaml": OBJECT,
      [file]: NESTED_ALIASES,
    });
    expect(err[0]).toMatch(new RegExp(`^too-large: .*bundles/pos/${file}:5`));
  },
);

test.each([
  ["resources: *missing", /anchor|alias/],
  ["resources: ['../../../shared/*.yaml']", /has a character that a shared path cannot have/],
  ["- a.yaml", /kustomize.*cannot unmarshal/],
])("the kustomization %j is refused with its reason", async (settings, reason) => {
  const { code, err } = await build({ ...KUSTOMIZED, "app/kustomization.yaml": settings });
  expect([code, err]).toEqual([1, [expect.stringMatching(reason)]]);
});

test("a plugin's alias without an anchor is left to kustomize", async () => {
  const files = { "app/kustomization.yaml": "transformers: [plugin.yaml]", "app/plugin.yaml": "path: *missing" };
  expect(await build({ ...KUSTOMIZED, ...files })).toMatchObject({
    code: 1,
    err: [expect.stringMatching(/kustomize.*plugin\.yaml/)],
  });
});

test("archives of charts are unpacked only eight levels deep", () => {
  const file = temporaryFile("db/Chart.yaml");
  mkdirSync(dirname(file));
  writeFileSync(file, "a: 1\n");
  const archive = execFileSync("tar", ["-czf", "-", "-C", dirname(dirname(file)), "db"]);
  expect([7, 8].map((depth) => textsIn("db.tgz", archive, depth))).toEqual([[["db.tgz/Chart.yaml", "a: 1\n"]], []]);
});

test("the top folder of a chart's archive may be a dot, as it may for Helm", () => {
  const file = temporaryFile("Chart.yaml");
  writeFileSync(file, "a: 1\n");
  const archive = execFileSync("tar", ["-czf", "-", "-C", dirname(file), "."]);
  expect(textsIn("db.tgz", archive, 0)).toEqual([["db.tgz/Chart.yaml", "a: 1\n"]]);
});
