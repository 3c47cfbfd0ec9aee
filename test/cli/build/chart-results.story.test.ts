/** Where a build would give another result than `helm install`, with the real helm. */
import { execFileSync } from "node:child_process";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { examplesOf } from "../../support/doc-examples.ts";
import { ROOT_YAML } from "../fleet-fixture.ts";
import { bundleYaml, chart, chartYaml, configMap, deployment, job, useChartFleet } from "./chart-fleet.ts";

const KINDS = '["*", "*.apps", "*.batch", CustomResourceDefinition.apiextensions.k8s.io]';
const { fleet, build, renderFor } = useChartFleet(
  { plain: "{}", large: "{ size: large }" },
  ROOT_YAML.replace('["*", "*.apps"]', KINDS),
);

const DEFINITION = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: records.example.com }
spec:
  group: example.com
  scope: Namespaced
  names: { kind: Record, plural: records }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]
`;
const CLAIM = `apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: till, namespace: shop }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
`;
const namesAt = async (site: string) =>
  (await renderFor(site)).map(({ kind, metadata }) => `${kind} ${metadata.name}`).toSorted();

describe("a template", () => {
  test.each([
    ["IsInstall", "only for an installation, but sites would run it again"],
    ["IsUpgrade", "only for an upgrade, so no site would run it"],
  ])("with a Job under %s is refused", async (condition, words) => {
    const template = `${configMap("a: b")}\n---\n{{ if .Release.${condition} }}\n${job("name: setup")}\n{{ end }}`;
    const { code, err } = await build(chart(template, "{}"));
    expect([code, err.at(-1)]).toEqual([1, expect.stringMatching(`${words}.*--accept install-job:Job/setup`)]);
  });

  test("is not refused for `lookup` or `IsInstall` in comments, texts, values and notes", async () => {
    const data = `a: lookup {{/* don't "lookup */}}{{ "}} lookup" }} {{ .Values.lookup }} {{ $now := 1 }}`;
    const files = { ...chart(configMap(data), "lookup: 1"), "chart/templates/NOTES.txt": "{{ .Release.IsInstall }}" };
    expect(await build(files)).toMatchObject({ code: 0, err: [] });
  });

  test("of a packed dependency is named inside its archive, also under an alias", async () => {
    const long = `templates/${"a".repeat(120)}.yaml`;
    await build({
      ...chart(configMap("a: b"), "{}"),
      "chart/Chart.yaml": `${chartYaml("till")}dependencies: [{ name: dns, version: 1.0.0, alias: inner }]`,
      "dns/Chart.yaml": chartYaml("dns"),
      [`dns/${long}`]: `{{- $a := len\n  (lookup "v1" "Service" "a" "b") }}\n${configMap('a: "{{ $a }}"', "dns")}`,
    });
    const folder = join(fleet().folder, "bundles/pos");
    execFileSync("helm", ["package", "dns", "--destination", "chart/charts"], { cwd: folder });
    await rm(join(folder, "dns"), { recursive: true });
    const { err } = await fleet().skerry("bundle", "check", "bundles/pos");
    const file = `bundles/pos/chart/charts/dns-1.0.0.tgz/${long}`;
    expect(err).toEqual([expect.stringMatching(`^policy: .*\`lookup\`.*\\(${file} v1 ConfigMap `)]);
  });
});

describe("the APIs that a chart sees", () => {
  const SEEN = {
    "networking.k8s.io/v1/NetworkPolicy": true,
    "policy/v1/PodDisruptionBudget": true,
    "autoscaling/v2": true,
    "v1/Service": true,
    "policy/v1beta1": false,
    "autoscaling/v2beta2": false,
    "networking.k8s.io/v1/ServiceCIDR": false,
    "example.com/v1": false,
  };
  const list = Object.keys(SEEN).map((api) => `"${api}"`);
  const template = configMap(
    `seen: '{ {{ range list ${list.join(" ")} }}"{{ . }}": {{ $.Capabilities.APIVersions.Has . }}, {{ end }}}'
  note: é .Capabilities.APIVersions`,
  );
  const seen = async () => {
    const { seen: text, note } = objectAt((await renderFor("plain"))[0] ?? {}, "data");
    expect(note).toBe("é .Capabilities.APIVersions");
    return parse(String(text));
  };

  test("are those of the oldest Kubernetes, and those that bundle.yaml adds", async () => {
    expect((await build(chart(template, "{}"))).err).toEqual([]);
    expect(await seen()).toEqual(SEEN);
    await build(chart(template, "{}", "", 'kubeVersion: "1.33", apiVersions: [example.com/v1]'));
    expect(await seen()).toEqual({ ...SEEN, "networking.k8s.io/v1/ServiceCIDR": true, "example.com/v1": true });
  });

  test("are the same in an archive", async () => {
    await build({
      ...chart("", "{}"),
      "dns/Chart.yaml": chartYaml("dns"),
      [`dns/templates/${"a".repeat(120)}.yaml`]: template,
      "dns/templates/z.yaml": "",
    });
    execFileSync("helm", ["package", "dns", "-d", "chart/charts"], { cwd: join(fleet().folder, "bundles/pos") });
    fleet().commit("a packed dependency");
    expect((await fleet().skerry("bundle", "build", "bundles/pos")).err).toEqual([]);
    expect(await seen()).toEqual(SEEN);
  });
});

test("`$${` of a committed chart keeps its meaning, and the warning says how to get Helm's text", async () => {
  const variables = "variables: { STORE: { default: none } }";
  const { err } = await build(chart(configMap("a: $${1}:9100"), "{}", variables));
  expect(err).toEqual([expect.stringContaining("sites get `${1}` where Helm installs `$${1}`: write `$$${1}`")]);
  expect(await renderFor("plain")).toMatchObject([{ data: { a: "${1}:9100" } }]);
  const intended = configMap("a: $$${1}:9100\n  b: $${STORE} $${STORE:-x}");
  expect((await build(chart(intended, "{}", variables))).err).toEqual([]);
  expect(await renderFor("plain")).toMatchObject([{ data: { a: "$${1}:9100", b: "${STORE} ${STORE:-x}" } }]);
});

test("`$${` in the description of a CRD gives no warning", async () => {
  const described = DEFINITION.replace("{ type: object }", '{ type: object, description: "Write $$${...}." }');
  expect(await build(chart(described, "{}"))).toMatchObject({ code: 0, err: [] });
});

test("an image in the arguments gives a warning in your own manifest, but not in a chart", async () => {
  const operator = deployment("till").replace(/image: "[^"]+"/, '$&, args: ["--worker-image=shop/worker:1"]');
  expect((await build(chart(operator, "{}"))).err).toEqual([]);
  const { err } = await build({ "bundle.yaml": bundleYaml("manifests: ., namespace: shop"), "till.yaml": operator });
  expect(err).toEqual([expect.stringMatching(/^warning: .*shop\/worker:1 is not pinned/)]);
});

describe("a dependency under two aliases", () => {
  const files = {
    "bundle.yaml": bundleYaml("helm: chart, namespace: shop"),
    "chart/Chart.yaml": `${chartYaml("till")}dependencies: [{ name: dns, version: 1.0.0, alias: inner }, { name: dns, version: 1.0.0, alias: outer }]`,
    "chart/charts/dns/Chart.yaml": chartYaml("dns"),
    "chart/charts/dns/crds/record.yaml": DEFINITION,
    "chart/charts/dns/templates/a.yaml": configMap("a: b", '"{{ .Chart.Name }}"'),
  };

  test("brings its definition once", async () => {
    expect((await build(files)).err).toEqual([]);
    expect(await namesAt("plain")).toEqual([
      "ConfigMap inner",
      "ConfigMap outer",
      "CustomResourceDefinition records.example.com",
    ]);
  });

  test("is refused if it makes two different objects of one name, with a file that exists", async () => {
    const { err } = await build({ ...files, "chart/charts/dns/templates/a.yaml": configMap("a: {{ .Chart.Name }}") });
    expect(err).toEqual([expect.stringMatching(/same object as bundles\/pos\/chart\/charts\/dns\/templates\/a\.yaml/)]);
  });
});

describe("charts with other content", () => {
  test.each([
    ["manifests: own", { "own/claim.yaml": CLAIM }],
    ["manifests: .", { "claim.yaml": CLAIM }],
    ["kustomize: .", { "claim.yaml": CLAIM, "kustomization.yaml": "resources: [claim.yaml]" }],
  ])("a chart and `%s` are one bundle", async (content, files) => {
    const { err } = await build({
      ...chart(configMap("a: {{ .Values.a }}"), "a: b", "", `values: values.yaml, ${content}`),
      ...files,
    });
    expect(err).toEqual([]);
    expect(await namesAt("plain")).toEqual(["ConfigMap till", "PersistentVolumeClaim till"]);
  });

  const entry = (name: string) => `{ helm: chart, releaseName: ${name}, namespace: shop, values: values.yaml }`;
  const two = (overlay: string, second = "back") => ({
    ...chart(configMap("size: {{ .Values.size }}", '"{{ .Release.Name }}"'), "size: small"),
    "bundle.yaml": bundleYaml(`charts: [${entry("front")}, ${entry(second)}]`, `overlays: [{ ${overlay} }]`),
    "chart/crds/record.yaml": DEFINITION,
    "large.yaml": "size: large",
  });

  test("several charts share a definition, and each has its own values for a group of sites", async () => {
    expect((await build(two("sites: { size: large }, values: large.yaml, releaseName: back"))).err).toEqual([]);
    const dataAt = async (site: string) =>
      Object.fromEntries((await renderFor(site)).map(({ metadata, data }) => [metadata.name, data]));
    expect(await dataAt("plain")).toEqual({ front: { size: "small" }, back: { size: "small" } });
    expect(await dataAt("large")).toEqual({ front: { size: "small" }, back: { size: "large" } });
  });

  test("names that are missing or not unique are refused", async () => {
    const overlay = "sites: {}, values: large.yaml";
    expect((await build(two(overlay))).err).toEqual([
      expect.stringContaining("`releaseName` of its chart: front or back"),
    ]);
    expect((await build(two(overlay, "front"))).err).toEqual([
      expect.stringContaining("/content/charts/1/releaseName"),
    ]);
  });

  test("the example of docs/bundles/charts.md builds", async () => {
    const example =
      examplesOf("bundles/charts.md").find(({ section }) => section === "Charts and manifests")?.files ?? {};
    const inBundle = Object.entries(example).map(([path, text]) => [path.replace("bundles/pos/", ""), text]);
    const charts = ["till", "db"].flatMap((name) => [
      [`${name}/Chart.yaml`, chartYaml(name)],
      [`${name}/templates/a.yaml`, configMap("a: b", name)],
    ]);
    const values = { "till.yaml": "a: 1", "large.yaml": "a: 2" };
    expect(await build({ ...values, ...Object.fromEntries([...inBundle, ...charts]) })).toMatchObject({
      code: 0,
      err: [],
    });
  });
});

describe("all faults of a chart", () => {
  const secret = (name: string, value: string) =>
    `apiVersion: v1\nkind: Secret\nmetadata: { name: ${name} }\nstringData: { key: ${value} }\n`;
  const generated = (name: string) =>
    `{{- if not .Values.auth.existingSecret }}\n${secret(name, "{{ .Values.password | default (randAlphaNum 16) | quote }}")}{{- end }}\n`;
  const checksum = `annotations: { checksum/secret: "{{ include "till/templates/admin.yaml" . | sha256sum }}" }`;
  const files = {
    ...chart(deployment("till", checksum), "auth: {}"),
    "chart/templates/admin.yaml": generated("admin"),
    "chart/templates/cookie.yaml": generated("cookie"),
  };

  test("generated Secrets are one error, whose advice leads to a build", async () => {
    const { err } = await build(files);
    expect(err).toEqual([
      expect.stringMatching(/admin\.yaml renders v1 Secret admin, and .*cookie\.yaml renders v1 Secret cookie /),
    ]);
    expect(err[0]).toMatch(/encrypt it with `sops`.*\(as auth\.existingSecret\)/);
    expect(await build({ ...files, "values.yaml": "auth: { existingSecret: own }" })).toMatchObject({
      code: 0,
      err: [],
    });
    expect(err[0]).toContain("list NAME under secretVariables");
    const withVariable = {
      ...files,
      ...chart(deployment("till"), "auth: {}\npassword: ${PASSWORD}", "secretVariables: [PASSWORD]"),
    };
    expect(await build(withVariable)).toMatchObject({ code: 0, err: [] });
  });

  const broken = {
    ...files,
    "bundle.yaml": bundleYaml(
      "helm: chart, namespace: shop, values: values.yaml",
      "variables: { STORE: { default: a } }",
    ),
    "values.yaml": "auth: {}\nstore: ${STORE}",
    "chart/templates/a.yaml": job("name: uninstall, annotations: { helm.sh/hook: pre-delete }"),
    "chart/templates/b.yaml": secret("plain", "known"),
    "chart/templates/c.yaml": deployment("tagged", "", "registry.example.com/till:1"),
    "chart/templates/d.yaml": `${configMap("a: b", "misspelt")}dta: {}`,
    "chart/templates/e.yaml": "apiVersion: networking.k8s.io/v1\nkind: IngressClass\nmetadata: { name: till }\n",
    "chart/templates/f.yaml": configMap("a: {{ .Values.store | sha1sum }}", "computed"),
    "chart/templates/g.yaml": configMap("a: x{{ uuidv4 }}", "random"),
    "chart/templates/h.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata: { generateName: a- }\n",
  };
  const faults = [
    /Secret admin, and .* Secret cookie differently/,
    /ConfigMap random differently/,
    /^unsupported: the Helm hook pre-delete .*a\.yaml/,
    /^unsupported: the Secret is not encrypted.*b\.yaml/,
    /^image: .*c\.yaml/,
    /^schema: .*d\.yaml/,
    /^privilege: .*IngressClass/,
    /^variable: .*f\.yaml/,
    /^malformed: .*h\.yaml.*generateName/,
  ];

  test("are printed by one build", async () => {
    const err = (await build(broken)).err.join("\n").replaceAll("\n  ", " ").split("\n");
    expect(faults.filter((fault) => !err.some((line) => fault.test(line)))).toEqual([]);
    expect(err.filter((line) => !faults.some((fault) => fault.test(line)))).toEqual([]);
  });

  test("are printed also if the root does not know the bundle yet", async () => {
    const { err } = await build({ ...broken, "bundle.yaml": broken["bundle.yaml"].replace("name: pos", "name: new") });
    expect(err).toContainEqual(expect.stringMatching(/^undelegated: /));
    expect(err).toContainEqual(expect.stringMatching(/^schema: .*d\.yaml/));
    expect(err).not.toContainEqual(expect.stringMatching(/^privilege: /));
  });
});

describe("a kustomization that names a file above its folder", () => {
  const files = (kustomization: string) => ({
    "bundle.yaml": bundleYaml("kustomize: overlays/store"),
    "overlays/store/kustomization.yaml": `namespace: shop\ngeneratorOptions: { disableNameSuffixHash: true }\n${kustomization}`,
    "common/till.env": "currency=EUR\n",
    "common/menu.yaml": configMap("a: b", "menu"),
    "common/patch.yaml": configMap("a: patched", "menu"),
  });

  test("builds if the file is in the bundle", async () => {
    const { err, objects } = await build(
      files(`resources: [../../common/menu.yaml]
patches: [{ path: "../../common/patch.yaml" }]
configMapGenerator:
  - name: till
    envs: [../../common/till.env]
    files:
      - ../../common/till.env
      - copy=../../common/till.env`),
    );
    expect(err).toEqual([]);
    expect(objects.map(({ data }) => data)).toEqual([
      { a: "patched" },
      { currency: "EUR", "till.env": "currency=EUR\n", copy: "currency=EUR\n" },
    ]);
  });

  test("reads no file of the machine", async () => {
    const outside = join(fleet().base, "site.yaml");
    const { err } = await build(files(`configMapGenerator: [{ name: a, files: ["a=${outside}"] }]`));
    expect(err).toEqual([expect.stringMatching(/^config: kustomize build failed .*move the file into the folder/)]);
  });
});
