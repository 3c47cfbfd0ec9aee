/** Charts, kustomizations and encrypted files as people have them, with real helm and kustomize. */
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { decryptSops } from "../../../agent/features/secrets/sops.ts";
import { parseAgeIdentity } from "../../../shared/crypto/age-key.ts";
import { objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { examplesOf } from "../../support/doc-examples.ts";
import { ROOT_YAML } from "../fleet-fixture.ts";
import { bundleYaml, chart, configMap, DIGEST, useChartFleet } from "./chart-fleet.ts";

const SITES = {
  plain: "{}",
  large: "{ size: large }",
  north: "{ region: north }",
  both: "{ size: large, region: north }",
};
const golden = (name: string) => readFileSync(new URL(`../../golden/sops/${name}`, import.meta.url), "utf8");

const { build, renderFor } = useChartFleet(SITES, ROOT_YAML.replace("[shop]", "[shop, office]"));

test("a dependency that was raised without its copy in charts/ is refused", async () => {
  const needing = (version: string): Record<string, string> => ({
    ...chart(configMap("a: {{ .Values.a }}"), "a: b\n"),
    "chart/Chart.yaml": `apiVersion: v2\nname: pos\nversion: 1.0.0\ndependencies: [{ name: db, version: ${version}, repository: "https://charts.example" }]\n`,
    "chart/charts/db/Chart.yaml": "apiVersion: v2\nname: db\nversion: 1.0.0\n",
  });
  expect(await build(needing("1.0.0"))).toMatchObject({ code: 0, err: [] });
  expect(await build(needing("2.0.0"))).toMatchObject({
    code: 1,
    err: [expect.stringMatching(/depends on db 2\.0\.0, but .* has 1\.0\.0.*helm dependency update/)],
  });
});

describe("a variable in the values of a chart", () => {
  const variables = `variables:
  STORE: { label: store, default: none }
  TILLS: { type: integer, default: 2 }
  TRAINING: { type: boolean, default: true }
  DEMO: { type: boolean, default: true }`;
  const values = 'host: ${STORE}.example.com\ntills: ${TILLS}\ntraining: ${TRAINING}\nport: "80${TILLS}"\n';

  test("gets the value of the site where the chart only passes it on", async () => {
    const data = "host: {{ .Values.host }}\n  tills: {{ .Values.tills | quote }}\n  all: {{ .Values.training }}";
    expect(await build(chart(configMap(data), values, variables))).toMatchObject({ code: 0, err: [] });
    expect(await renderFor("plain")).toMatchObject([{ data: { host: "none.example.com", tills: "2", all: "true" } }]);
  });

  test("is refused where the chart computes with it, each with the right and the wrong result", async () => {
    const data = `host: {{ .Values.host | sha1sum }}
  tills: {{ int .Values.tills | quote }}
  {{ if .Values.training }}training: "on"{{ end }}`;
    const { code, err } = await build(chart(configMap(data), values, variables));
    expect([code, err]).toEqual([
      1,
      [
        expect.stringMatching(/^variable: the chart computes with \$\{STORE\} .*all\.yaml .* \/data\/host\)/),
        expect.stringContaining('with TILLS=2 it gives "2", but the site would get "0"'),
        expect.stringContaining('with TRAINING=false it gives (none), but the site would get "on"'),
      ],
    ]);
  });

  test("is refused if only another variable hides the computation, also in the chart's own values", async () => {
    const data = "a: {{ .Values.a }}\n  b: {{ .Values.b }}\n  {{ if or .Values.a .Values.b }}banner: test{{ end }}";
    const files = { ...chart(configMap(data), "a: ${TRAINING}\n", variables), "chart/values.yaml": "b: ${DEMO}\n" };
    expect((await build(files)).err).toEqual([expect.stringContaining("with TRAINING=false, DEMO=false it gives")]);
  });

  test("is named where it changes no checksum, where 0 counts as no value, and where it is only compared", async () => {
    const template = configMap(`host: {{ .Values.host }}
  tills: {{ .Values.tills | default 1 | quote }}
  {{ if eq .Values.zone "north" }}heating: "on"{{ end }}`).replace(
      "name: till",
      "name: till, annotations: { checksum/config: {{ sha256sum .Values.host }} }",
    );
    const used = "host: ${STORE}\ntills: ${TILLS}\nzone: ${ZONE}\n";
    const { code, err } = await build(chart(template, used, `${variables}\n  ZONE: { label: zone }`));
    expect([code, err]).toEqual([
      0,
      [
        expect.stringMatching(/^warning: .*with TILLS=0 it gives "1", but the site would get .*`min: 1`$/),
        expect.stringMatching(/^warning: .*\/variables\/ZONE: .* the chart puts it into no object/),
      ],
    ]);
  });

  describe("in a long line that toYaml folds", () => {
    const footer = "Thank you for shopping at our store in ${STORE} and please keep this receipt for any returns";
    const config = `config:\n  footer: ${footer}\n  quoted: "Note: ${footer}"\n  escaped: "\\t${footer}"\n`;
    const file = (before: string, after = "") =>
      configMap(`config: |\n    ${before}\n    {{- toYaml .Values.config | nindent 4 }}\n    ${after}`);

    test("builds, and the site gets the same YAML", async () => {
      const { code, err } = await build(chart(file("# settings"), config, variables));
      expect([code, err]).toEqual([0, []]);
      const [rendered] = await renderFor("plain");
      const text = footer.replace("${STORE}", "none");
      const expected = { footer: text, quoted: `Note: ${text}`, escaped: `\t${text}` };
      expect(parse(String(objectAt(rendered ?? {}, "data")["config"]))).toEqual(expected);
    });

    test("builds inside a script", async () => {
      const files = chart(file("cat > config.yaml <<END", "END"), `config:\n  footer: ${footer}\n`, variables);
      expect(await build(files)).toMatchObject({ code: 0, err: [] });
    });

    test("is refused with the place that really differs", async () => {
      const { err } = await build(
        chart(file("", "loud: TO ALL OUR CUSTOMERS, {{ upper .Values.config.footer }}"), config, variables),
      );
      expect(err).toEqual([expect.stringMatching(/gives \.\.\."[^"]* IN NONE AND .* get \.\.\."[^"]* IN none AND /)]);
    });
  });

  test("is explained where the schema of the chart wants a number", async () => {
    const schema = JSON.stringify({ properties: { tills: { type: "integer" } } });
    const { err } = await build({ ...chart(configMap("a: b"), values, variables), "chart/values.schema.json": schema });
    expect(err).toEqual([expect.stringMatching(/^config: helm template failed .*sees a variable as the text/)]);
  });
});

describe("values for groups of sites", () => {
  const template = `apiVersion: apps/v1
kind: Deployment
metadata: { name: till }
spec:
  replicas: {{ mul .Values.tills .Values.factor }}
  selector: { matchLabels: { app: till } }
  template:
    metadata: { labels: { app: till } }
    spec:
      containers:
        - name: till
          image: registry.example.com/till:{{ .Values.tag }}
          args: {{ toJson .Values.args }}
{{- range .Values.extras }}
---
${configMap("a: b").replace("till", "{{ . }}")}
{{- end }}
`;
  const overlays = `variables: { REGION: { label: region, default: none } }
overlays:
  - { sites: {}, patch: all.yaml }
  - { sites: { size: large }, values: large.yaml }
  - { sites: { region: north }, values: north.yaml }`;
  const files = {
    ...chart(template, "{ tills: 1, factor: 1, tag: a, args: [a, b, c], extras: [menu] }", overlays),
    "large.yaml": "{ tills: 3, tag: b, args: [d] }",
    "north.yaml": '{ factor: 2, args: [a, b, c, "${REGION}"] }',
    "all.yaml": `${configMap("a: patched").replace("till", "menu, namespace: shop")}`,
    "lock.yaml": `kind: BundleLock/v1\nimages: { "registry.example.com/till:a": ${DIGEST}, "registry.example.com/till:b": ${DIGEST} }`,
  };
  const till = (replicas: number, tag: string, args: string[]) => ({
    spec: {
      replicas,
      template: { spec: { containers: [{ image: `registry.example.com/till:${tag}@${DIGEST}`, args }] } },
    },
  });

  test("give each site what Helm renders from all its files", async () => {
    const { err, manifest } = await build(files);
    expect([err, manifest?.minAgent]).toEqual([[], undefined]);
    const menu = { data: { a: "patched" } };
    expect(await renderFor("plain")).toMatchObject([menu, till(1, "a", ["a", "b", "c"])]);
    expect(await renderFor("large")).toMatchObject([menu, till(3, "b", ["d"])]);
    expect(await renderFor("north")).toMatchObject([menu, till(2, "a", ["a", "b", "c", "north"])]);
    const both = await renderFor("both");
    expect(both).toMatchObject([menu, till(6, "b", ["a", "b", "c", "north"])]);
  });

  test("may add and leave out objects, and then need agents of 0.3.0", async () => {
    const { err, manifest } = await build({ ...files, "north.yaml": "extras: [heating]" });
    expect([err, manifest?.minAgent]).toEqual([[], "0.3.0"]);
    const namesAt = async (site: string) => (await renderFor(site)).map(({ metadata }) => metadata.name).toSorted();
    expect([await namesAt("plain"), await namesAt("large"), await namesAt("both")]).toEqual([
      ["menu", "till"],
      ["menu", "till"],
      ["heating", "till"],
    ]);
  });

  test("are checked as all objects are", async () => {
    const { err } = await build({ ...files, "north.yaml": "args: [{ a: b }]" });
    expect(err).toEqual([expect.stringMatching(/^schema: .*\(with overlay north\.yaml\/.*\/args\/0\)/)]);
  });

  test.each([
    ["{ sites: {}, values: a.yaml }", /is allowed with helm only .*\/overlays\/0\/values/],
    ["{ sites: {} }", /needs `patch` or `values` .*\/overlays\/0\)/],
  ])("%s is refused with manifests", async (overlay, message) => {
    const { err } = await build({ "bundle.yaml": bundleYaml("manifests: .", `overlays: [${overlay}]`) });
    expect(err).toEqual([expect.stringMatching(message)]);
  });

  test("the example of docs/bundles/site-values.md builds", async () => {
    const example = examplesOf("bundles/site-values.md").find(({ section }) => section.startsWith("Helm"))?.files ?? {};
    const inBundle = Object.entries(example).map(([path, text]) => [path.replace("bundles/pos/", ""), text]);
    expect(await build(Object.fromEntries(inBundle))).toMatchObject({ code: 0, err: [] });
    expect(await renderFor("both")).toMatchObject([{ data: { workers: "16", heating: "on" } }]);
  });
});

test("a chart gets its release name and several values files, and a hook with a colon is left out", async () => {
  const hook = `apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: "Till:reader", annotations: { helm.sh/hook: post-upgrade } }`;
  const template = `${configMap("all: {{ .Release.Name }} {{ .Values.a }} {{ .Values.b }}")}---\n${hook}`;
  const content = 'releaseName: old, values: [values.yaml, more.yaml], skipHooks: ["Till:reader"]';
  const { err, objects } = await build({ ...chart(template, "{ a: 1, b: 1 }", "", content), "more.yaml": "b: 2" });
  expect([err, objects]).toMatchObject([[], [{ data: { all: "old 1 2" } }]]);
});

test("helmCharts of kustomize is refused with the content to write instead", async () => {
  const { err } = await build({
    "bundle.yaml": bundleYaml("kustomize: app"),
    "app/kustomization.yaml": "namespace: shop\nhelmCharts: [{ name: till, releaseName: a, valuesFile: v.yaml }]\n",
  });
  const content = "content: { helm: app/charts/till, releaseName: a, namespace: shop, values: app/v.yaml }";
  expect(err).toEqual([expect.stringMatching(/^unsupported: helmCharts .*kustomization\.yaml:2\)/)]);
  expect(err[0]).toContain(content);
});

test("a variable that a secretGenerator encodes is named", async () => {
  const { err } = await build({
    "bundle.yaml": bundleYaml("kustomize: .", "variables: { STORE: { label: store } }\nplainSecrets: [db]"),
    "kustomization.yaml":
      'namespace: shop\nsecretGenerator: [{ name: db, literals: ["user=${STORE}"], options: { disableNameSuffixHash: true } }]\n',
  });
  expect(err[0]).toMatch(/^policy: `\$\{STORE\}` stays as text, because this value is in base64 .*\/data\/user/);
});

describe("what SOPS encrypted", () => {
  const generator = (list: string, more = "") => ({
    "bundle.yaml": bundleYaml("kustomize: .", more),
    "kustomization.yaml": `namespace: shop\ngeneratorOptions: { disableNameSuffixHash: true }\n${list}\n`,
  });

  test("is refused as a values file", async () => {
    const { err } = await build(chart(configMap("a: {{ .Values.password | quote }}"), golden("others/values.yaml")));
    expect(err).toEqual([
      expect.stringMatching(/^unsupported: SOPS encrypted this values file.*pos\/values\.yaml:2\).* under secrets/),
    ]);
  });

  test("is refused as a value that was copied, also in base64 and with plainSecrets", async () => {
    const [line = ""] = golden("others/values.yaml").split("\n");
    const secret = configMap("a: {{ .Values.password | b64enc }}").replace("ConfigMap", "Secret");
    const template = `${secret}---\n${configMap("a: {{ .Values.password | quote }}")}`;
    const { err } = await build(chart(template, line, "plainSecrets: [till]"));
    expect(err).toEqual(
      ["ConfigMap", "Secret"].map((kind) =>
        expect.stringMatching(`^unsupported: SOPS encrypted this value, .* ${kind} shop/till /data/a`),
      ),
    );
  });

  test("is refused in a secretGenerator, with the command that converts the file", async () => {
    const { err } = await build({
      ...generator("secretGenerator: [{ name: env, envs: [a.env] }, { name: file, files: [a.json] }]"),
      "a.env": golden("others/values.env"),
      "a.json": golden("others/values.json"),
    });
    expect(err).toEqual([
      expect.stringMatching(/^unsupported: .*`sops decrypt bundles\/pos\/a\.env \| kubectl .* --from-env-file=/),
      expect.stringMatching(/^unsupported: .*`sops decrypt bundles\/pos\/a\.json \| kubectl .* --from-file=a\.json=/),
    ]);
  });

  test("is named in a ConfigMap, where the application may decrypt the file itself", async () => {
    const files = {
      ...generator("configMapGenerator: [{ name: a, files: [a.json] }]"),
      "a.json": golden("others/values.json"),
    };
    expect(await build(files)).toMatchObject({ code: 0, err: [expect.stringMatching(/^warning: .*the ciphertext$/)] });
  });

  test("is named if nothing lists it, but not if only the kustomization of other sites does", async () => {
    const { err } = await build({
      ...generator("configMapGenerator: [{ name: a }]"),
      "secrets/x.sops.yaml": golden("one-group.sops.yaml"),
      "staging/kustomization.yaml": "resources: [db.sops.yaml]\n",
      "staging/db.sops.yaml": golden("two-groups.sops.yaml"),
    });
    expect(err).toEqual([
      expect.stringMatching(
        /^warning: bundles\/pos\/secrets\/x\.sops\.yaml:1: .*`secrets: \[secrets\/x\.sops\.yaml\]`/,
      ),
    ]);
  });

  test("becomes a Secret in each namespace that kustomize puts it into", async () => {
    const { err, objects } = await build({
      "bundle.yaml": bundleYaml("kustomize: ."),
      "kustomization.yaml": "resources: [shop, office]\n",
      "base/kustomization.yaml": "resources: [pull.sops.yaml]\n",
      "base/pull.sops.yaml": golden("others/no-namespace.yaml"),
      "shop/kustomization.yaml": "namespace: shop\nresources: [../base]\n",
      "office/kustomization.yaml": "namespace: office\nresources: [../base]\n",
    });
    expect(err).toEqual([]);
    const groups = new Map([["north", parseAgeIdentity(golden("north.key"))]]);
    expect(objects.map((object) => decryptSops(object, groups, "pull"))).toMatchObject(
      ["office", "shop"].map((namespace) => ({ metadata: { namespace }, stringData: { password: "hunter2" } })),
    );
  });
});
