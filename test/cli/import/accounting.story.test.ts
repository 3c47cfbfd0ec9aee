/** The import must find all that the old tool installs, and say what it leaves out. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { chartYaml } from "../build/chart-fleet.ts";
import {
  application,
  helmRelease,
  kustomization,
  OWN_REPOSITORY,
  OWN_SOURCE,
  object,
  oldFleet,
  useImportTools,
} from "./old-fleet.ts";

useImportTools();

const IMPORT = ["import", "../old"];

function forSites(files: (site: string) => Record<string, string>): Record<string, string> {
  return { ...files("s-1"), ...files("s-2") };
}

test("Kustomizations that a person applies from one file are all imported", async () => {
  const { ada } = await oldFleet({
    "baseline/reboot.yaml": object("ConfigMap", "reboot"),
    ...forSites((site) => ({
      [`stores/${site}/sync.yaml`]: kustomization("baseline", "baseline") + kustomization("shop", `stores/${site}`),
      [`stores/${site}/till.yaml`]: object("ConfigMap", "till"),
      [`stores/${site}/kustomization.yaml`]: "resources: [till.yaml]",
    })),
  });
  expect(await ada.ok(IMPORT)).toMatch(
    /^Imported:\n {2}baseline in s-1, s-2: 1 object.*\n {2}shop in s-1, s-2: 1 .*\n\nImported 2 of 2/m,
  );
});

test("Flux: each object that is not imported is named with a reason, and a patch is not", async () => {
  const { ada } = await oldFleet({
    "cluster/flux.yaml": kustomization("flux-system", "cluster"),
    "cluster/all.yaml": kustomization("till", "till") + kustomization("idle", "idle") + kustomization("gone", "till"),
    "cluster/patch.yaml": kustomization("till", "till", "suspend: true"),
    "cluster/kustomization.yaml": `resources: [flux.yaml, all.yaml]
patches:
  - path: patch.yaml
  - target: { name: gone }
    patch: '{ apiVersion: v1, kind: Any, metadata: { name: any }, $patch: delete }'`,
    "till/all.yaml": helmRelease("till", `chart: { spec: { chart: chart, ${OWN_SOURCE} } }`),
    "chart/Chart.yaml": chartYaml("till", "1.0.0"),
    "chart/crds/menu.yaml": object(
      "CustomResourceDefinition apiextensions.k8s.io/v1",
      "menus.shops.example",
      `spec:
  group: shops.example
  scope: Namespaced
  names: { kind: Menu, plural: menus }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]`,
      "",
    ),
    "chart/templates/all.yaml": object("ConfigMap", "till"),
    "idle/alert.yaml": object("Alert notification.toolkit.fluxcd.io/v1beta3", "chat"),
    "other/till.yaml": kustomization("till", "other"),
    "other/db.yaml": helmRelease("db", "") + object("HelmRelease helm.fluxcd.io/v1", "ancient"),
    "start/Chart.yaml": chartYaml("start", "1.0.0"),
    "start/templates/all.yaml": kustomization("{{ .Values.name }}", "till"),
  });
  const output = await ada.ok(IMPORT);
  for (const text of [
    "the Kustomization gone is left out, because nothing that was imported installs it",
    "the Kustomization idle gives no bundle",
    "other/till.yaml:2: the Kustomization till is left out, because the import has used another one",
    "other/db.yaml:2: the HelmRelease db is left out",
    "the HelmRelease ancient is left out, because it is for Flux version 1",
    "start/templates/all.yaml:1: the template of the kind Kustomization is left out",
    "the Kustomization is suspended, but a site will apply",
    "Flux does not upgrade the CRDs",
  ]) {
    expect(output).toContain(text);
  }
  expect(output).not.toMatch(/patch\.yaml|flux-system is left out/);
});

test("Argo CD: the import names what was left to a person", async () => {
  const policies = {
    manual: "{}",
    disabled: "{ automated: { enabled: false, prune: true, selfHeal: true } }",
    keeps: "{ automated: { selfHeal: true } }",
    drifts: "{ automated: { prune: true } }",
    full: "{ automated: { prune: true, selfHeal: true } }",
  };
  const files = Object.entries(policies).flatMap(([name, policy]) => [
    [`argo/${name}.yaml`, application(name, `source: { ${OWN_REPOSITORY}, path: ${name} }, syncPolicy: ${policy}`)],
    [`${name}/all.yaml`, object("ConfigMap", name)],
  ]);
  const { ada } = await oldFleet(Object.fromEntries(files));
  const output = await ada.ok(IMPORT);
  expect(output).toMatch(/In 2 places, Argo CD leaves each sync .*\n +argo\/disabled.yaml:2\n +argo\/manual.yaml:2/);
  expect(output).toContain("argo/keeps.yaml:2: Argo CD does not prune here");
  expect(output).toContain("argo/drifts.yaml:2: Argo CD does not revert manual changes");
  expect(output).not.toContain("full.yaml");
});

const SHARED_BOOTSTRAP = {
  "setup/gotk-sync.yaml": kustomization("flux-system", "setup"),
  "setup/menu.yaml": object("ConfigMap", "menu"),
  ...forSites((site) => ({
    [`sites/${site}/sync.yaml`]: kustomization("till", `apps/${site}`),
    [`apps/${site}/till.yaml`]: object("ConfigMap", "till", `data: { store: ${site} }`),
  })),
};

test("clusters that share a bootstrap folder are found, and a list in another encoding stays whole", async () => {
  const { ada, fleet } = await oldFleet(SHARED_BOOTSTRAP);
  const output = await ada.ok(IMPORT);
  expect(output).toMatch(/Found 2 clusters.*shop-shared in s-1, s-2: 1 object.*till in s-1, s-2: 1 object/s);
  expect(output).toContain("the import gives its objects to all clusters");
  const file = join(fleet.folder, ".skerry/import.d/sites.csv");
  const saved = Buffer.from("site,bundles,displayName\ns-1,till,Lübeck\n", "latin1");
  writeFileSync(file, saved);
  expect(await ada.refused(IMPORT)).toContain("the file is not UTF-8");
  expect(readFileSync(file)).toEqual(saved);
});

test("disabled copies of a cluster's Kustomization are no clusters @long", async () => {
  const { ada } = await oldFleet({ ...SHARED_BOOTSTRAP, "setup/till.yaml": kustomization("till", "apps/s-1") });
  const output = await ada.ok(IMPORT);
  expect(output).not.toContain("Found");
  expect(output).toContain("In 2 places, the Kustomization till is left out");
});

test("the advice about a value that only the clusters have gives each cluster its own", async () => {
  const fromCluster = "postBuild: { substituteFrom: [{ kind: ConfigMap, name: store }] }";
  const { ada, write, follow, atSite } = await oldFleet({
    "apps/till/all.yaml": object("ConfigMap", "till", 'data: { "owner.${STORE}": a }'),
    ...forSites((site) => ({ [`clusters/${site}/sync.yaml`]: kustomization("till", "apps/till", fromCluster) })),
  });
  expect((await ada.run(IMPORT)).out).toMatch(/-> find the ConfigMap .* own in its folder\n +-> only if all clusters/);
  expect(await ada.ok([...IMPORT, "--public", "STORE=s-1"])).toContain("gives all clusters the same value of STORE");
  write(
    forSites((site) => ({
      [`clusters/${site}/store.yaml`]: object(
        "ConfigMap",
        "store",
        `data: { STORE: ${site} }`,
        "namespace: flux-system",
      ),
    })),
  );
  await follow(await ada.ok(IMPORT));
  expect((await atSite("till", "s-2"))["ConfigMap till"]?.["data"]).toEqual({ "owner.s-2": "a" });
});

test("an ApplicationSet that gives a bundle for each cluster gets a hint @long", async () => {
  const spec = `spec:
  generators: [{ list: { elements: [{ cluster: north }, { cluster: south }] } }]
  template:
    metadata: { name: "{{cluster}}-till" }
    spec:
      source: { ${OWN_REPOSITORY}, path: till }
      destination: { server: "https://{{cluster}}.shops.example", namespace: shop }`;
  const { ada } = await oldFleet({
    "set.yaml": object("ApplicationSet argoproj.io/v1alpha1", "till", spec),
    "till/Chart.yaml": chartYaml("till", "1.0.0"),
    "till/templates/all.yaml": object("ConfigMap", '"{{ .Release.Name }}"'),
  });
  expect(await ada.ok(IMPORT)).toMatch(/set.yaml:2 has become one bundle for each cluster.*--clusters FILE/);
});
