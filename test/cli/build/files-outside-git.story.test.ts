import { symlink } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { findTool } from "../../../cli/build/content/run-tool.ts";
import { pathWithBuiltTools } from "../../k8s/build-tools.ts";
import { BUNDLE_YAML, type FleetFixture, fleetFixture } from "../fleet-fixture.ts";

const POINTER = `version https://git-lfs.github.com/spec/v1\noid sha256:${"4d".repeat(32)}\nsize 12345\n`;
const SHARED = "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: shared, namespace: shop }\n";
const source = (content: string) => ({ "bundle.yaml": BUNDLE_YAML.replace("manifests: manifests", content) });
const CHART = {
  ...source("helm: chart, namespace: shop"),
  "chart/Chart.yaml": "apiVersion: v2\nname: till\nversion: 1.0.0\n",
  "chart/templates/own.yaml": SHARED,
};
const kustomization = (text: string) => ({ ...source("kustomize: app"), "app/kustomization.yaml": text });

let fleet: FleetFixture;
beforeEach(async ({ skip }) => {
  vi.stubEnv("PATH", pathWithBuiltTools());
  fleet = await fleetFixture();
  for (const tool of ["helm", "kustomize"]) if ((await findTool([tool])) === null) skip(`${tool} is not on the PATH`);
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await fleet.remove();
});

async function addSubmodule(path: string): Promise<void> {
  await fleet.write("../shared/shared.yaml", SHARED);
  for (const args of [
    ["init", "--initial-branch=main"],
    ["add", "."],
    ["commit", "-m", "shared"],
  ])
    fleet.git("-C", "../shared", ...args);
  fleet.git("-c", "protocol.file.allow=always", "submodule", "--quiet", "add", join(fleet.base, "shared"), path);
}

async function build(files: Record<string, string>, folder = "bundles/pos") {
  for (const [path, text] of Object.entries(files)) await fleet.write(`${folder}/${path}`, text);
  fleet.commit("the bundle");
  return await fleet.skerry("bundle", "build", folder);
}

test.each([
  ["manifests/shared", {}],
  ["chart/templates/shared", CHART],
  ["app/shared", kustomization("resources: [shared/shared.yaml]\n")],
])("the submodule %s is refused by name", async (path, files) => {
  await addSubmodule(`bundles/pos/${path}`);
  const { code, err } = await build(files);
  expect([code, err]).toEqual([
    1,
    expect.arrayContaining([expect.stringMatching(`Git submodule.*\\(bundles/pos/${path}\\)`)]),
  ]);
});

test("a bundle that is a submodule is refused by name", async () => {
  await addSubmodule("bundles/other");
  expect((await build({}, "bundles/other")).err).toEqual([expect.stringMatching(/Git submodule.*\(bundles\/other\)/)]);
});

test.each([
  ["manifests/large.yaml", {}],
  ["app/logo.png", kustomization("namespace: shop\nconfigMapGenerator: [{ name: logo, files: [logo.png] }]\n")],
  ["chart/charts/db-1.0.0.tgz", CHART],
  [
    "chart/logo.png",
    { ...CHART, "chart/templates/own.yaml": `${SHARED}binaryData: { logo: {{ .Files.Get "logo.png" | b64enc }} }\n` },
  ],
])("the pointer %s of Git LFS is refused by name", async (path, files) => {
  const { code, err } = await build({ ...files, [path]: POINTER });
  expect([code, err]).toEqual([
    1,
    expect.arrayContaining([expect.stringMatching(`^unsupported: .*Git LFS.*\\(bundles/pos/${path}\\)`)]),
  ]);
});

test("a link to a folder of manifests is refused by name", async () => {
  await fleet.write("common/shared.yaml", SHARED);
  await symlink("../../../common", join(fleet.folder, "bundles/pos/manifests/common"));
  await symlink("../../../common/shared.yaml", join(fleet.folder, "bundles/pos/manifests/README"));
  expect((await build({})).err).toEqual([expect.stringMatching(/symbolic links.*\(bundles\/pos\/manifests\/common\)/)]);
});

test("a submodule and a pointer that the objects do not need stop no build", async () => {
  await addSubmodule("bundles/pos/src");
  expect(await build({ "manifests/screen.png": POINTER })).toMatchObject({
    code: 0,
    err: [],
  });
});
