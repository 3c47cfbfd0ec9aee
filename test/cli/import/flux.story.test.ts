import { execFileSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { envsubst } from "../../../cli/features/import/flux/envsubst.ts";
import { chartYaml, DIGEST } from "../build/chart-fleet.ts";
import { startChartServer } from "../build/chart-server.ts";
import {
  byName,
  ENCRYPT,
  ENCRYPT_SECRET,
  helmRelease,
  kustomization,
  OWN_SOURCE,
  object,
  oldFleet,
  useImportTools,
  workload,
} from "./old-fleet.ts";

useImportTools();

const IMPORT = ["import", "../old"];
const OF_FLUX = "namespace: flux-system";
const LOCAL_CHART = `chart: { spec: { chart: ./chart, ${OWN_SOURCE} } }`;
const FROM_SECRET = "postBuild: { substituteFrom: [{ kind: Secret, name: secrets }] }";

test("replaces variables as `flux envsubst` does", () => {
  const values: Record<string, string> = { a: "shop.Example.com", b: "x/y", empty: "" };
  const forms =
    "a #a a^ a^^ a, a,, a:5 a:2:4 a#*. a##*. a%.* a%%.* a#no a/./- a//./- a/#shop/s a/%com/org b/\\//- a:=d empty:=d no:-d no=d no:=${a} no";
  const text = `${forms.replaceAll(/\S+/g, "<$${$&}>")} $a $$a $\${a} $$\${a} $$$$ $( \${b}\${b}\n`;
  const expected = execFileSync("flux", ["envsubst"], { input: text, env: { PATH: process.env["PATH"], ...values } });
  expect(envsubst(text, (name) => values[name] ?? "")).toBe(expected.toString());
});

test("a site gets what `flux build` renders, and the variables stay variables", async () => {
  const { ada, sh, follow, atSite, settings, fleet } = await oldFleet({
    "cluster/till.yaml": kustomization(
      "till",
      "till",
      `targetNamespace: shop
  components: [../extra]
  images: [{ name: registry.example.com/till, newName: mirror.example.com/till, digest: "${DIGEST}" }]
  patches: [{ target: { kind: Deployment }, patch: '[{ "op": "add", "path": "/spec/replicas", "value": "\${tills}" }]' }]
  postBuild: { substitute: { region: north, tills: "3", app: front, quote: '"' } }`,
    ),
    "till/kustomization.yaml":
      "resources: [../base/all.yaml]\nconfigMapGenerator: [{ name: env, literals: ['REGION=${region}'] }]\n",
    "base/all.yaml": `${workload("till", "envFrom: [{ configMapRef: { name: env } }]", "")}${object(
      "ConfigMap",
      '"${app}"',
      `data:
  # People chose this comment.
  script: echo $\${HOME} $\${REGION} $$$$ \${unset}.
  answer: \${quote}yes\${quote}
  zone: \${zone:=a}-\${region}`,
    )}`.replaceAll("\n", "\r\n"),
    "extra/kustomization.yaml":
      "apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\nresources: [raw.yaml]\n",
    "extra/raw.yaml": object(
      "ConfigMap",
      "raw",
      "data: { text: '${region} $${x}' }",
      "annotations: { kustomize.toolkit.fluxcd.io/substitute: disabled }",
    ),
  });
  const before = [fleet.refs(), fleet.git("rev-parse", "HEAD"), sh("find . -type f | sort | xargs cat")];
  const output = await ada.ok(IMPORT);
  expect([fleet.refs(), fleet.git("rev-parse", "HEAD"), sh("find . -type f | sort | xargs cat")]).toEqual(before);
  expect(output).toContain("till: 4 objects, the same as with Flux. No Pod restarts.");
  expect(output).toContain("base/all.yaml:17: ${unset} has no value");
  expect(settings("till").variables).toEqual({ REGION: { default: "north" }, TILLS: { type: "integer", default: 3 } });
  expect(fleet.read("bundles/till/manifests/all.yaml")).toContain("# People chose this comment.");
  await follow(output);
  expect(await atSite("till")).toEqual(
    byName(sh("flux build kustomization till --path till --kustomization-file cluster/till.yaml --dry-run")),
  );
});

test("a manifest with a Helm hook stays the ordinary object that it is with Flux", async () => {
  const hook = (name: string, event: string) =>
    object("ConfigMap", name, "", `namespace: shop, annotations: { helm.sh/hook: ${event} }`);
  const { ada, follow, atSite } = await oldFleet({
    "cluster/till.yaml": kustomization("till", "till"),
    "till/all.yaml": hook("seed", "pre-install") + hook("probe", "test"),
  });
  await follow(await ada.ok(IMPORT));
  const objects = JSON.stringify(await atSite("till"));
  expect(objects).toContain('"name":"seed"');
  expect(objects).toContain('"name":"probe"');
});

test("a site gets what Helm renders for a HelmRelease, and each folder becomes a bundle", async () => {
  const { ada, sh, write, follow, atSite, settings, laterSettings, fleet } = await oldFleet({});
  const server = await startChartServer(join(fleet.base, "charts"));
  const data = 'data: { all: {{ toJson .Values | quote }}, loud: "{{ upper .Values.region }}" }';
  const hook = object("ConfigMap", "farewell", "", "annotations: { helm.sh/hook: pre-delete }");
  server.publish("1.0.0", object("ConfigMap", '"{{ .Release.Name }}"', data, "") + hook);
  server.publish(
    "2.0.0",
    workload("db").replace("labels: {", "labels: { helm.sh/chart: till-2.0.0,") +
      object("GatewayClass example.com/v1", "db", "", ""),
  );
  const source = (kind: string, spec: string) =>
    object(`${kind} source.toolkit.fluxcd.io/v1`, "charts", `spec: ${spec}`, OF_FLUX);
  write({
    ".sourceignore": "notes.yaml\n",
    "notes.yaml": "not: an object\n",
    "flux-system/sync.yaml": kustomization("flux-system", ""),
    "flux-system/kustomization.yaml": `resources: [sync.yaml]
patches: [{ target: { kind: Kustomization }, patch: '[{ "op": "add", "path": "/spec/postBuild", "value": { "substitute": { "region": "north" } } }]' }]`,
    "sources.yaml":
      source("HelmRepository", `{ url: "${server.repositories.http}/" }`) +
      source("OCIRepository", `{ url: "${server.repositories.oci}/till", ref: { tag: 2.0.0 } }`),
    "alert.yaml": object("Alert notification.toolkit.fluxcd.io/v1beta3", "chat", "", OF_FLUX),
    "apps/db/release.yaml": helmRelease("db", `chartRef: { kind: OCIRepository, name: charts, ${OF_FLUX} }`),
    "apps/till/kustomization.yaml": `${OF_FLUX}
resources: [release.yaml]
configurations: [names.yaml]
configMapGenerator: [{ name: values, files: [values.yaml], literals: [size=7] }]`,
    "apps/till/names.yaml":
      "nameReference: [{ kind: ConfigMap, fieldSpecs: [{ kind: HelmRelease, path: spec/valuesFrom/name }] }]",
    "apps/till/values.yaml": 'a: { kept: "on", replaced: 1 }\nlist: [{ x: 1 }]\n',
    "apps/till/release.yaml": helmRelease(
      "till",
      `chart: { spec: { chart: till, version: 1.0.0, sourceRef: { kind: HelmRepository, name: charts } } }
  targetNamespace: shop
  install: { createNamespace: true }
  serviceAccountName: tenant
  dependsOn: [{ name: db, namespace: shop }]
  valuesFrom: [{ kind: ConfigMap, name: values }, { kind: ConfigMap, name: values, valuesKey: size, targetPath: "list[0].a\\\\.b" }]
  values: { a: { replaced: 2 }, region: "\${region}" }
  driftDetection: { mode: enabled, ignore: [{ paths: [/data/loud], target: { kind: Config.* } }] }
  postRenderers: [{ kustomize: { patches: [{ target: { kind: ConfigMap }, patch: '[{ "op": "add", "path": "/immutable", "value": true }]' }] } }]`,
    ),
  });
  const output = await ada.ok(IMPORT);
  for (const text of [
    "alert.yaml:2: the Alert is left out",
    "spec.serviceAccountName of the HelmRelease is not converted",
    "farewell is listed under skipHooks",
    "the files have the value of REGION",
  ]) {
    expect(output).toContain(text);
  }
  expect(laterSettings("till")).toMatchObject({
    requires: [{ bundle: "db" }, { bundle: "shop-namespace" }],
    drift: { ignore: [{ name: "shop-till", paths: ["/data/loud"] }] },
  });
  expect(settings("db").drift.ignore[0].paths).toEqual(["/spec/template/metadata/labels/helm.sh~1chart"]);
  await follow(output);
  const ofHelm = byName(
    sh(
      "helm template shop-till ../charts/till-1.0.0.tgz -f apps/till/values.yaml --set 'a.replaced=2,region=north,list[0].a\\.b=7'",
    ),
  );
  expect(await atSite("till")).toEqual({
    "ConfigMap shop-till": {
      ...ofHelm["ConfigMap shop-till"],
      metadata: { name: "shop-till", namespace: "shop" },
      immutable: true,
    },
  });
  expect((await atSite("db"))["GatewayClass db"]?.metadata).toEqual({ name: "db" });
});

test("a chart sees the repository's APIs, may have a random order, and loses unknown fields @long", async () => {
  const route = object("Route {{$api}}", '"{{ $name }}"');
  const names = "abcdefghijkl".split("");
  const { ada, follow, atSite } = await oldFleet({
    "cluster/till.yaml": kustomization("till", "till"),
    "till/all.yaml":
      helmRelease("till", `${LOCAL_CHART}\n  values: { ${names.map((name) => `${name}: 1`)} }`) +
      object("Pool example.com/v1", "all", "", ""),
    "chart/Chart.yaml": chartYaml("till", "1.0.0"),
    "chart/templates/all.yaml": `{{ $has := .Capabilities.APIVersions.Has (printf "example.com/v1/%s" "Route") }}
{{ $api := ternary "example.com/v1" "example.com/v1alpha1" $has }}
{{ range $name := keys .Values }}\n${route}{{ end }}\n${object("ConfigMap", "till", "misplaced: 1")}`,
  });
  const output = await ada.ok(IMPORT);
  expect(output).toContain("the field /misplaced of the ConfigMap is left out");
  await follow(output);
  const routes = names.map((name) => object("Route example.com/v1", name)).join("");
  expect(await atSite("till")).toEqual(
    byName(routes + object("ConfigMap", "till") + object("Pool example.com/v1", "all", "", "")),
  );
});

test("encrypted values reach the sites by one command, and no file or output has them @long", async () => {
  const long = `hidden-${"x".repeat(60)}`;
  const { ada, withoutKey, sh, follow, atSite, secretsAtSite, fleet } = await oldFleet({
    "cluster/all.yaml": kustomization("flux-system", "cluster") + kustomization("till", "till", FROM_SECRET),
    "cluster/secrets.yaml": object(
      "Secret",
      "secrets",
      "stringData: { DOMAIN: shops.example, PIN: hidden-pin, TOKEN: hidden-token }",
      OF_FLUX,
    ),
    "chart/Chart.yaml": chartYaml("till", "1.0.0"),
    "chart/templates/all.yaml":
      object("Secret", "of-chart", "data: { a: {{ b64enc .Values.db.password }}, b: {{ b64enc .Values.token }} }") +
      workload("till", 'env: [{ name: URL, value: "{{ .Values.url }}" }]'),
    "till/kustomization.yaml":
      "resources: [all.yaml, secrets.yaml]\nsecretGenerator: [{ name: env, namespace: shop, envs: [db.env] }]\n",
    "till/db.env": `LONG=${long}\n`,
    "till/secrets.yaml":
      object("Secret", "db", `data: { password: ${btoa("hidden #7\n")} }`) +
      object("Secret", "helm-values", "stringData: { values.yaml: 'db: { password: hidden-value }' }"),
    "till/all.yaml":
      object("ConfigMap", "site", "data:\n  host: till.${DOMAIN}") +
      helmRelease(
        "till",
        `${LOCAL_CHART}
  valuesFrom: [{ kind: Secret, name: helm-values }]
  values: { token: "\${TOKEN}", url: "db://till:\${PIN}@db" }`,
      ),
  });
  const generated = Object.keys(byName(sh("kustomize build till"))).filter((name) => name.startsWith("Secret env-"));
  sh(`${ENCRYPT_SECRET} cluster/secrets.yaml; ${ENCRYPT_SECRET} till/secrets.yaml; ${ENCRYPT} till/db.env`);
  expect((await withoutKey.run(IMPORT)).out).toMatch(
    /till\/db\.env:1: the name of a generated Secret depends on this value/,
  );

  const undecided = await ada.run(IMPORT);
  expect([undecided.code, fleet.git("status", "--porcelain")]).toEqual([1, ""]);
  expect(undecided.out).toMatch(/till\/all\.yaml:6, in the ConfigMap site at \/data\/host\n.*--public DOMAIN/);
  expect(undecided.out).toMatch(
    /till\/all\.yaml:15, in the Deployment till at .*\n.*--public PIN.*\n.*--into-secret PIN/,
  );
  expect(undecided.out + sh("grep -r shops.example ../fleet || true")).not.toContain("shops.example");

  const output = await ada.ok([...IMPORT, "--public", "DOMAIN", "--into-secret", "PIN"]);
  expect(output).toContain("The Pods of Deployment shop/till restart.");
  await follow(output);
  expect(secretsAtSite("till")).toEqual({
    DB_PASSWORD: "hidden #7\n",
    ENV_LONG: long,
    PIN: "hidden-pin",
    TILL_DB_PASSWORD: "hidden-value",
    TOKEN: "hidden-token",
  });
  const objects = await atSite("till");
  expect(Object.keys(objects).toSorted()).toEqual([
    "ConfigMap site",
    "Deployment till",
    "Secret db",
    ...generated,
    "Secret of-chart",
    "Secret till-env",
  ]);
  expect(objects["ConfigMap site"]?.["data"]).toEqual({ host: "till.shops.example" });
  expect(objects["Deployment till"]).toHaveProperty("spec.template.spec.containers.0.env", [
    { name: "SKERRY_PIN", valueFrom: { secretKeyRef: { name: "till-env", key: "PIN" } } },
    { name: "URL", value: "db://till:$(SKERRY_PIN)@db" },
  ]);
  const everything = [
    undecided.out,
    output,
    fleet.git("log", "--all", "--patch"),
    sh("find ../fleet/.skerry -type f | xargs cat"),
  ].join();
  expect(everything).not.toMatch(new RegExp(`hidden|${btoa("hidden")}|standin`));
});

test("lists each problem with its file and line, and imports the other applications", async () => {
  const names = ["good", "changed", "inside", "broken", "outside", "missing", "random"];
  const { ada, withoutKey, sh, laterSettings, fleet } = await oldFleet({
    "cluster/all.yaml": names
      .map((name) => kustomization(name, name, `${FROM_SECRET}\n  dependsOn: [{ name: broken }]`))
      .join(""),
    "cluster/secrets.yaml": object("Secret", "secrets", 'stringData: { PIN: "Winter26 #7" }', OF_FLUX),
    "good/all.yaml": object("Secret", "good", "stringData: { pin: Winter26 }"),
    "changed/all.yaml": object("Secret", "changed", "stringData:\n  pin: ${PIN}"),
    "inside/all.yaml": object("Secret", "inside", "stringData: { pin: Winter26$$ }"),
    "broken/all.yaml": "kind: [\n",
    "outside/kustomization.yaml": "configMapGenerator:\n  - { name: key, files: [key=../../ada] }\n",
    "random/all.yaml": helmRelease("random", LOCAL_CHART),
    "chart/Chart.yaml": chartYaml("till", "1.0.0"),
    "chart/templates/all.yaml": object("Secret", "random", "stringData: { pin: a{{ randAlpha 9 }} }"),
  });
  sh(`for file in cluster/secrets good/all inside/all; do ${ENCRYPT_SECRET} $file.yaml; done`);
  const { code, out } = await ada.run(IMPORT);
  expect([code, readdirSync(join(fleet.folder, "rollouts")), laterSettings("good").requires]).toEqual([
    1,
    ["good.yaml"],
    undefined,
  ]);
  for (const line of [
    /changed\/all\.yaml:6: Flux changes the value of PIN/,
    /inside\/all\.yaml:7: Flux replaces .* inside this encrypted value/,
    /broken:\n.*all\.yaml.* line \d/,
    /outside\/kustomization\.yaml:2: \.\.\/\.\.\/ada is outside the checkout/,
    /cluster\/all\.yaml:57: the repository has no folder missing/,
    /Secret (?:shop\/)?random differently each time/,
    /the dependency on broken is left out/,
  ]) {
    expect(out).toMatch(line);
  }
  expect(out).not.toContain("Winter26");
  expect(fleet.read(".skerry/import.d/drafts/random/NOTES.txt")).toContain("differently each time");
  expect(await withoutKey.ok([...IMPORT, "good"])).toContain("could not check that its values arrive unchanged");
});

test("can be run again, follows the old repository, and keeps what a person has changed", async () => {
  const fromCluster = "postBuild: { substituteFrom: [{ kind: ConfigMap, name: site }] }";
  const { ada, sh, write, fleet, settings } = await oldFleet({
    "clusters/north/till.yaml": kustomization("till", "till", fromCluster),
    "clusters/south/till.yaml": kustomization("till", "till"),
    "till/a.yaml": object("ConfigMap", "a", "data: { store: '${STORE}' }"),
    "till/b.yaml": object("ConfigMap", "b"),
  });
  sh("git init --quiet");
  const north = ["import", "../old/clusters/north"];
  expect(await ada.refused([...north, "tll"])).toMatch(/^not-found: .*no application tll; choose from till/);
  expect(await ada.refused(["import", "../old/till"])).toMatch(/^not-found: .*no application/);
  expect(await ada.refused(["import", "../none"])).toMatch(/^not-found: there is no such folder/);
  expect(fleet.git("status", "--porcelain", "--ignored")).toBe("");

  let writes = 0;
  const failing = (): void => {
    if (++writes === 6) throw new Error("the disk is full");
  };
  expect((await fleet.skerryWithJournal(failing, ...north)).code).toBe(1);
  const first = await ada.ok(north);
  expect([first, settings("till").variables]).toEqual([
    expect.stringContaining("only the clusters have the value of STORE"),
    { STORE: {} },
  ]);
  fleet.commit("import");
  expect([await ada.ok(north), fleet.git("status", "--porcelain")]).toEqual([first, ""]);

  await fleet.write("bundles/till/manifests/a.yaml", "# mine\n");
  sh("mv till/b.yaml till/c.yaml");
  await ada.ok(north);
  expect(["b", "c"].map((name) => existsSync(join(fleet.folder, `bundles/till/manifests/${name}.yaml`)))).toEqual([
    false,
    true,
  ]);
  fleet.commit("again");
  write({ "till/a.yaml": object("ConfigMap", "other") });
  expect(await ada.run(north)).toMatchObject({
    code: 1,
    out: expect.stringContaining("its own version of bundles/till/manifests/a.yaml"),
  });
  expect([fleet.read("bundles/till/manifests/a.yaml"), fleet.git("status", "--porcelain")]).toEqual(["# mine\n", ""]);
});

test.each([
  ["install: { crds: Skip }", false],
  ["install: { skipCRDs: true }", false],
  ["install: { crds: Skip }\n  upgrade: { crds: Create }", true],
  ["upgrade: { crds: Skip }", true],
])("with %j, a site gets the CRDs of a chart: %s @long", async (settings, expected) => {
  const spec = `spec:
  group: example.com
  scope: Namespaced
  names: { kind: Till, plural: tills }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]`;
  const { ada, follow, atSite } = await oldFleet({
    "cluster/till.yaml": kustomization("till", "till"),
    "till/release.yaml": helmRelease("till", `${LOCAL_CHART}\n  ${settings}`),
    "chart/Chart.yaml": chartYaml("till", "1.0.0"),
    "chart/crds/tills.yaml": object("CustomResourceDefinition apiextensions.k8s.io/v1", "tills.example.com", spec, ""),
    "chart/templates/all.yaml": object("ConfigMap", "till"),
  });
  await follow(await ada.ok(IMPORT));
  expect("CustomResourceDefinition tills.example.com" in (await atSite("till"))).toBe(expected);
});

test("a new bundle points to the schema for editors, and an earlier one is left as it is", async () => {
  const { ada, sh, fleet } = await oldFleet({
    "clusters/north/till.yaml": kustomization("till", "till"),
    "clusters/north/menu.yaml": kustomization("menu", "menu"),
    "till/a.yaml": object("ConfigMap", "a"),
    "menu/b.yaml": object("ConfigMap", "b"),
  });
  sh("git init --quiet");
  await ada.ok(["import", "../old/clusters/north", "till"]);
  const edited = `# Mine.\n${fleet.read("bundles/till/bundle.yaml")}`;
  await fleet.write("bundles/till/bundle.yaml", edited);
  await fleet.write("schemas/bundle.schema.json", "{}");
  await ada.ok(["import", "../old/clusters/north"]);
  expect(fleet.read("bundles/till/bundle.yaml")).toBe(edited);
  expect(fleet.read("bundles/menu/bundle.yaml")).toContain("$schema=../../schemas/bundle.schema.json\n");
});
