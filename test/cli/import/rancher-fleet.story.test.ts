import { expect, test } from "vitest";
import { examplesOf } from "../../support/doc-examples.ts";
import { ADA, addSites } from "../release/release-fleet.ts";
import { kustomization, object, oldFleet, useImportTools, writeFiles } from "./old-fleet.ts";

useImportTools();

const IMPORT = ["import", "../old"];
const GIT_REPO = object("GitRepo fleet.cattle.io/v1alpha1", "shops", "spec: { paths: [gitops/menu] }");

function example(folder: string): Record<string, string> {
  const all = examplesOf("start/rancher-fleet.md").flatMap(({ files }) => Object.entries(files));
  return Object.fromEntries(all.filter(([path]) => path.startsWith(folder)));
}

test("the import recognises Rancher Fleet, alone and beside Flux", async () => {
  const { ada, write } = await oldFleet(example("gitops/"));
  expect(await ada.refused(IMPORT)).toMatch(/^not-found: this is a repository of Rancher Fleet.*migrate\.md/);
  write({
    "repo.yaml": GIT_REPO,
    "cluster/till.yaml": kustomization("till", "till"),
    "till/fleet.yaml": object("ConfigMap", "fleet"),
  });
  expect((await ada.ok(IMPORT)).match(/\S+(?=:\d+: .* is for Rancher Fleet)/g)).toEqual([
    "gitops/menu/fleet.yaml",
    "repo.yaml",
  ]);
});

test("docs/start/rancher-fleet.md: each site gets only the first customization that matches it", async () => {
  const { ada, fleet, atSite } = await oldFleet({});
  await addSites(fleet, { "s-4": "ring: shop, region: south" });
  writeFiles(fleet.folder, example("bundles/menu/"));
  await ada.ok(["bundle", "add", "menu", ...ADA]);
  await ada.ok(["release", "menu", ...ADA]);
  for (const [site, data] of Object.entries({
    "s-1": { size: "small", edition: "trial" },
    "s-3": { size: "large", edition: "regular" },
    "s-4": { size: "small", edition: "regular" },
  })) {
    expect((await atSite("menu", site))["ConfigMap menu"]).toMatchObject({ metadata: { namespace: "shop" }, data });
  }
});
