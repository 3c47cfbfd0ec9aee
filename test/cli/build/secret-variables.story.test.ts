import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { findTool } from "../../../cli/build/content/run-tool.ts";
import { rerunAnnotationOf } from "../../../shared/render/job-reruns.ts";
import { ROOT_YAML } from "../fleet-fixture.ts";
import { bundleYaml, chart, configMap, deployment, job, useChartFleet } from "./chart-fleet.ts";

const { build, fleet } = useChartFleet({ "s-1": "{}" }, ROOT_YAML.replace('"*.apps"', '"*.apps", "*.batch"'));

const DECLARED = "secretVariables: [DB_PASSWORD]";
const VALUES = "password: ${DB_PASSWORD}\n";
const secret = (body: string) => `apiVersion: v1\nkind: Secret\nmetadata: { name: db, namespace: shop }\n${body}\n`;
const manifests = (text: string, more = "") => ({
  "bundle.yaml": bundleYaml("manifests: manifests", `${DECLARED}\n${more}`),
  "manifests/all.yaml": text,
});

test("a chart may encode the variable for a Secret, and take a checksum of it", async () => {
  const template = [
    secret(
      'data:\n  password: {{ .Values.password | b64enc }}\n  url: {{ printf "db://a:%s@db" .Values.password | b64enc }}',
    ),
    deployment("till", "annotations: { checksum: {{ .Values.password | sha256sum | quote }} }"),
  ].join("---\n");
  const { err, objects, manifest } = await build(chart(template, VALUES, DECLARED));
  expect([err, manifest?.minAgent]).toEqual([[], "0.4.0"]);
  const built = objects.find(({ kind }) => kind === "Secret");
  expect([built?.["data"], built?.["stringData"]]).toEqual([
    undefined,
    { password: "${DB_PASSWORD}", url: "db://a:${DB_PASSWORD}@db" },
  ]);
  const { err: missing } = await fleet().skerry("bundle", "render", "pos@1.4.2", "--site", "s-1");
  expect(missing).toEqual([expect.stringContaining("run `skerry secret set pos DB_PASSWORD`")]);
});

test.each(["sha256sum | b64enc", "upper | b64enc", "b64enc | urlquery | b64enc"])(
  "a chart may not use %s",
  async (pipe) => {
    const template = secret(`data: { password: {{ .Values.password | ${pipe} | quote }} }`);
    const { err } = await build(chart(template, VALUES, `${DECLARED}\nplainSecrets: [db]`));
    expect(err.join("\n")).toMatch(/^variable: the chart computes with \$\{DB_PASSWORD\}.*existingSecret$/m);
  },
);

describe("a chart that asks for the time", () => {
  /** From its run number `first` on, this Helm renders a later minute. */
  async function buildWithMinuteChange(first: number, secretText: string) {
    const tools = join(fleet().base, `minute-${first}-${secretText.length}`);
    const script = `#!/bin/sh
[ "$1" = template ] || exec ${await findTool(["helm"])} "$@"
echo >> ${tools}/runs
exec ${await findTool(["helm"])} "$@" --set minute=$(($(wc -l < ${tools}/runs) >= ${first}))`;
    mkdirSync(tools);
    writeFileSync(join(tools, "helm"), script, { mode: 0o755 });
    const path = process.env["PATH"];
    vi.stubEnv("PATH", `${tools}:${path}`);
    onTestFinished(() => void vi.stubEnv("PATH", path));
    const schedule = configMap('schedule: "{{ $_ := now }}{{ .Values.minute }} * * * *"');
    const template = `${secret(`stringData: { a: "${secretText}" }`)}---\n${schedule}`;
    return await build(chart(template, VALUES, DECLARED));
  }

  test.each([2, 3, 9])("builds if a new minute begins with run %i of Helm", async (first) => {
    const { code, err } = await buildWithMinuteChange(first, "{{ .Values.password }}");
    expect([code, err]).toEqual([0, []]);
  });

  test("names the time if the same text has the variable", async () => {
    const { err } = await buildWithMinuteChange(3, "{{ .Values.password }} {{ .Values.minute }}");
    expect(err).toEqual([expect.stringContaining("the time changed during the build")]);
  });
});

test("a hook that reads the variable runs again with a new value, a migration does not, and other Jobs ask", async () => {
  const hook = "annotations: { helm.sh/hook: 'post-install,post-upgrade' }";
  const reading = (metadata: string) =>
    job(metadata).replace("name: a,", "name: a, envFrom: [{ secretRef: { name: db } }],");
  const template = [
    secret("data: { password: {{ .Values.password | b64enc }} }"),
    ...["make-user", "migrate", "seed"].map((name) => reading(`name: ${name}, ${hook}`)),
    ...["unclear", "register"].map((name) => reading(`name: ${name}`)),
    job(`name: ping, ${hook}`),
  ].join("---\n");
  const withAnswers = (answers: string) =>
    build(
      chart(
        template,
        VALUES,
        `${DECLARED}\nphases: [{ name: data, objects: { name: migrate }, noReturn: true }]\nrerunOnSecretChange: { ${answers} }`,
      ),
    );
  const refusal = /^policy: .*write `rerunOnSecretChange: \{ unclear: true \}`.*stale-job:unclear/s;
  expect((await withAnswers("seed: false, register: true")).err.join("\n")).toMatch(refusal);
  const { err, objects } = await withAnswers("seed: false, register: true, unclear: false");
  expect(err).toEqual([]);
  const marked = objects.filter((object) => rerunAnnotationOf(object) === "true");
  expect(marked.map(({ metadata }) => metadata.name).toSorted()).toEqual(["make-user", "register"]);
  expect((await withAnswers("sead: false")).err).toEqual([expect.stringContaining("has no Job named sead")]);
});

test("a secretGenerator may have the variable", async () => {
  const { err, objects } = await build({
    "bundle.yaml": bundleYaml("kustomize: app", DECLARED),
    "app/kustomization.yaml":
      'namespace: shop\nsecretGenerator: [{ name: db, literals: ["password=${DB_PASSWORD}"] }]\n',
  });
  expect([err, objects[0]?.["stringData"]]).toEqual([[], { password: "${DB_PASSWORD}" }]);
});

test.each([
  ["a ConfigMap", chart(configMap("password: {{ .Values.password | quote }}"), VALUES, DECLARED)],
  ["the metadata of a Secret", manifests(secret("").replace("shop", 'shop, annotations: { a: "${DB_PASSWORD}" }'))],
  [
    "a patch",
    {
      ...manifests(configMap("a: b", "till, namespace: shop"), "overlays: [{ sites: { a: b }, patch: patch.yaml }]"),
      "patch.yaml": configMap('a: "${DB_PASSWORD}"', "till, namespace: shop"),
    },
  ],
])("the variable is refused in %s", async (_, files) => {
  expect((await build(files)).err).toEqual([
    expect.stringContaining("DB_PASSWORD may stand only in stringData of a Secret"),
  ]);
});

test("other values of the Secret need plainSecrets, and a name is a secret or is not", async () => {
  const mixed = secret('stringData: { user: till, password: "${DB_PASSWORD}" }');
  expect((await build(manifests(mixed))).err).toEqual([
    expect.stringMatching(/Secret: user .*plainSecrets: \[shop\/db\]/),
  ]);
  expect((await build(manifests(mixed, "plainSecrets: [shop/db]"))).err).toEqual([]);
  const twice = manifests(mixed, "plainSecrets: [db]\nvariables: { DB_PASSWORD: { default: known } }");
  expect((await build(twice)).err.join("\n")).toContain("DB_PASSWORD is also under variables");
});
