/** In these cases, a bundle could differ from the cluster although both renderings are the same. */
import { expect, test } from "vitest";
import { parse } from "yaml";
import { limitWarnings } from "../../../cli/features/import/next-steps.ts";
import { chartYaml } from "../build/chart-fleet.ts";
import {
  application,
  ENCRYPT,
  ENCRYPT_SECRET,
  helmRelease,
  kustomization,
  OWN_REPOSITORY,
  OWN_SOURCE,
  object,
  oldFleet,
  useImportTools,
  workload,
} from "./old-fleet.ts";

useImportTools();

const IMPORT = ["import", "../old"];
const COMMIT = "git add .; git -c user.name=a -c user.email=a@example.com commit -qm x";

test("Flux: what a chart does with its values is kept, or reported", async () => {
  const withChart = (name: string, template: string, settings: string, chartSettings = "") => ({
    [`cluster/${name}.yaml`]: kustomization(
      name,
      name,
      "postBuild: { substituteFrom: [{ kind: Secret, name: secrets }] }",
    ),
    [`${name}/release.yaml`]: helmRelease(
      name,
      `chart: { spec: { chart: charts/${name}, ${OWN_SOURCE}, ${chartSettings} } }\n  ${settings}`,
    ),
    [`charts/${name}/Chart.yaml`]: chartYaml(name, "1.0.0"),
    [`charts/${name}/templates/all.yaml`]: template,
  });
  const rename = `[{ target: { kind: Secret }, patch: '[{ "op": "replace", "path": "/metadata/name", "value": "b" }]' }]`;
  const { ada, sh, fleet } = await oldFleet({
    "cluster/secrets.yaml": object(
      "Secret",
      "secrets",
      "stringData: { MODE: live, PIN: hidden }",
      "namespace: flux-system",
    ),
    "cluster/lost.yaml": object("ConfigMap", "lost"),
    ...withChart(
      "branch",
      object("ConfigMap", "branch", 'immutable: {{ eq .Values.mode "live" }}'),
      'values: { mode: "${MODE}" }',
    ),
    ...withChart(
      "copy",
      object("Secret", "a", "stringData: { a: {{ b64enc .Values.pin }} }"),
      `values: { pin: "\${PIN}" }\n  postRenderers: [{ kustomize: { patches: ${rename} } }]`,
    ),
    ...withChart(
      "pattern",
      object("ConfigMap", "pattern"),
      'driftDetection: { ignore: [{ paths: [/data], target: { name: "(?i)a" } }] }',
    ),
    ...withChart(
      "till",
      `{{ if .Values.debug }}{{ fail "debug" }}{{ end }}\n${workload("till", 'envFrom: [{ configMapRef: { name: "{{ .Release.Name }}-env" } }]')}`,
      "values: { a: inline }\n  valuesFrom: [{ kind: ConfigMap, name: till-env, valuesKey: A, targetPath: a }]",
      "valuesFiles: [charts/till/live.yaml]",
    ),
    "charts/till/values.yaml": "debug: true\n",
    "charts/till/live.yaml": "b: live\n",
    "till/env.yaml": object(
      "ConfigMap",
      "till-env",
      "data: { A: other }",
      "namespace: shop, annotations: { kustomize.toolkit.fluxcd.io/force: enabled }",
    ),
    "till/alert.yaml": object("Alert notification.toolkit.fluxcd.io/v1beta3", "chat"),
  });
  sh(`${ENCRYPT_SECRET} cluster/secrets.yaml; ln -s ../../ada till/key.yaml`);
  const { out } = await ada.run(IMPORT);
  for (const text of [
    "till: 2 objects, not fully compared with Flux",
    "branch: it needs your decision about MODE",
    "cluster/copy.yaml:2: a chart transforms a secret value",
    "target/name: must be a regular expression",
    "cluster/lost.yaml:2: the ConfigMap is left out",
    "till/key.yaml is left out",
    "force: enabled` has no effect",
  ]) {
    expect(out).toContain(text);
  }
  expect(parse(fleet.read("bundles/till/values.yaml"))).toEqual({ a: "inline", b: "live" });
  expect(await ada.ok([...IMPORT, "till"])).toContain("till/alert.yaml:2: the Alert is left out");
});

test("Flux: a checkout of another branch than the clusters follow is refused", async () => {
  const source = 'spec: { url: "https://localhost/gitops", ref: { branch: live } }';
  const { ada, sh } = await oldFleet({
    "cluster/flux.yaml":
      object("FluxInstance fluxcd.controlplane.io/v1", "flux", "spec: { sync: { path: cluster } }") +
      object("GitRepository source.toolkit.fluxcd.io/v1", "flux-system", source, "namespace: flux-system"),
    "cluster/till.yaml": object("ConfigMap", "till"),
  });
  sh(`git init -qb live; ${COMMIT}; git checkout -qb test; touch new; ${COMMIT}`);
  expect(await ada.run(IMPORT)).toMatchObject({ code: 1, out: expect.stringContaining("run `git checkout live`") });
  sh("git checkout -q live");
  expect(await ada.ok(IMPORT)).toContain("shop-shared: 1 object");
});

test("Argo CD: no Application or object is lost, or gets into two bundles", async () => {
  const from = (path: string, name = path, metadata = ""): string =>
    application(name, `source: { ${OWN_REPOSITORY}, path: ${path} }`, metadata);
  const hook = "---\n{ apiVersion: batch/v1, kind: Job, metadata: { generateName: hook- } }\n";
  const { ada, sh, fleet, write } = await oldFleet({
    "root.yaml": from(".", "root"),
    "broken.yaml": "kind: [\n",
    "argo/all.yaml": ["a", "b", "hooks", "vault", "sealed", "empty"].map((each) => from(each)).join(""),
    "argo/north/web.yaml": from("north", "web", "namespace: north"),
    "argo/set.yaml": object(
      "ApplicationSet argoproj.io/v1alpha1",
      "set",
      `spec:
  generators: [{ git: { ${OWN_REPOSITORY}, files: [{ path: "sites/*/site.json" }], values: { folder: "{{path.basename}}" } } }]
  template:
    metadata: { name: web, namespace: south }
    spec: { source: { ${OWN_REPOSITORY}, path: "{{values.folder}}", helm: { valueFiles: [/pins.yaml] } } }`,
    ),
    "sites/eu/south/site.json": "{}",
    "pins.yaml": "pins:\n  # The first till has this one.\n  - hidden\n",
    "south/Chart.yaml": chartYaml("south", "1.0.0"),
    "south/templates/all.yaml": object("Secret", "south", "stringData: { a: {{ first .Values.pins | quote }} }"),
    "north/all.yaml": `${object("ConfigMap", "north")}---\nkind: ConfigMap\n`,
    "north/notes.yaml": "{ not YAML",
    "a/all.yaml": object("ConfigMap", "a") + object("ConfigMap", "shared"),
    "b/all.yaml": object("ConfigMap", "b") + object("ConfigMap", "shared"),
    "hooks/all.yaml": hook + hook,
    "vault/all.yaml": object("Secret", "vault", 'stringData: { a: "<path:shop#pin>" }'),
    "sealed/all.yaml": object("Secret", "sealed", "stringData: { a: hidden }"),
    "empty/README.md": "",
  });
  sh(`${ENCRYPT} sealed/all.yaml; ${ENCRYPT} pins.yaml`);
  expect(await ada.ok([...IMPORT, "b"])).toContain("b: 2 objects");
  expect(await ada.ok([...IMPORT, "a"])).toContain("a: 1 object");
  const { out } = await ada.run(IMPORT);
  expect(out).toMatch(
    /^Imported:\n {2}a: 1 object.*\n {2}b: 2 objects.*\n {2}north-web: 1 object.*\n {2}web: 1 object/,
  );
  for (const text of [
    "broken.yaml:2: not YAML",
    "two Jobs get the name hook",
    "argocd-vault-plugin",
    "--encrypted-regex",
    "installs nothing",
    "north/all.yaml:7: a document is left out",
  ]) {
    expect(out).toContain(text);
  }
  expect(parse(fleet.read(".skerry/import.d/secrets.yaml")).bundles).toMatchObject({
    web: { WEB_PINS_0: { path: "/pins/0" } },
  });
  write({ "argo/all.yaml": from("b") });
  expect((await ada.run(IMPORT)).out).toContain("bundles/a/bundle.yaml:1: an earlier import wrote this bundle");
});

test("the import warns of more bundles or secret values than a site has room for", () => {
  expect(limitWarnings(256, 90)).toEqual([]);
  expect(limitWarnings(257, 96).join("\n")).toMatch(/at most 256\. Merge.*\n.*96 secret values.* keep some Secrets/);
});
