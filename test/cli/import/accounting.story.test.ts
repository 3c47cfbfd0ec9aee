/** The import must find all that the old tool installs, and say what it leaves out. */
import { expect, test } from "vitest";
import { chartYaml } from "../build/chart-fleet.ts";
import {
  application,
  helmRelease,
  kustomization,
  OWN_REPOSITORY,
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
    "till/all.yaml": object("ConfigMap", "till"),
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
