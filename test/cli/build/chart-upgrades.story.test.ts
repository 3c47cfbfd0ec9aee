/** What `helm upgrade` would render differently than a build does, with the real Helm. */
import { describe, expect, test } from "vitest";
import { ROOT_YAML } from "../fleet-fixture.ts";
import { harmsIn } from "../release/release-fleet.ts";
import { chart, chartYaml, configMap, DIGEST, deployment, job, useChartFleet } from "./chart-fleet.ts";

const { build } = useChartFleet({}, ROOT_YAML.replace('"*.apps"', '"*.apps", "*.batch"'));

const find = (kind: string, name: string) => `(lookup "v1" "${kind}" .Release.Namespace "${name}")`;
const OWN = find("ConfigMap", "till");
const OTHER = find("ConfigMap", "cluster");
const WITH_PLAIN = `${configMap("a: b", "plain")}---\n`;

/** Returns the refusals without their hashes, and expects no other output. */
async function refusalsOf(template: string, values = "{}", more = ""): Promise<string[]> {
  const { code, err } = await build(chart(template, values, more));
  const names = harmsIn(err);
  expect([code, err.length], err.join("\n")).toEqual([Math.min(names.length, 1), names.length]);
  return names.map((name) => name.replace(/:\w{6}$/, ""));
}

describe("a chart is refused", () => {
  test.each([
    ["for a ConfigMap that a Job reads", configMap('TASK: {{ ternary "reset" "migrate" .Release.IsInstall }}')],
    ["for an object of an installation", `${WITH_PLAIN}{{ if .Release.IsInstall }}\n${configMap("a: b")}{{ end }}`],
    ["for an object of an upgrade", `${WITH_PLAIN}{{ if $.Release.IsUpgrade }}\n${configMap("a: b")}{{ end }}`],
    ["if it asks the revision instead", configMap("TASK: {{ if eq .Release.Revision 1 }}reset{{ else }}keep{{ end }}")],
    [
      "if an upgrade also fails",
      configMap('a: x{{ .Release.IsUpgrade }}{{ if .Release.IsUpgrade }}{{ fail "no" }}{{ end }}'),
    ],
  ])("%s", async (_, template) => {
    expect(await refusalsOf(template)).toEqual(["install-object:ConfigMap/till"]);
  });

  test("for a hook that only an upgrade renders", async () => {
    const hook = job("name: migrate, annotations: { helm.sh/hook: pre-upgrade }");
    const template = `${WITH_PLAIN}{{ if .Release.IsUpgrade }}\n${hook}{{ end }}`;
    expect(await refusalsOf(template)).toEqual(["install-job:Job/migrate"]);
  });

  test.each([
    [
      "a counter of the application",
      `{{- $old := ${OWN} -}}\n${configMap('LAST: {{ dig "data" "LAST" "0" $old | quote }}')}`,
    ],
    ["a value of another object", configMap(`ID: x{{ (${OTHER}.data | default dict).uid }}`)],
    ["a key that the values name", configMap(`ID: {{ dig "data" .Values.key "none" ${OTHER} }}`)],
    ["the number of nodes", configMap('NODES: "{{ lookup "v1" "Node" "" "" | dig "items" list | len -}}"')],
    ["an object that is created once", `${WITH_PLAIN}{{ if not ${OWN} }}\n${configMap("a: b")}{{ end }}`],
  ])("if `lookup` reads %s", async (_, template) => {
    expect(await refusalsOf(template, "key: region")).toEqual(["cluster-lookup:ConfigMap/till"]);
  });

  test("for a template in the values", async () => {
    const values = `on: true\nid: "{{ lookup \\"v1\\" \\"Namespace\\" \\"\\" \\"shop\\" | len }}"\nfirst: '{{ .Release.IsInstall }}'`;
    const template = [configMap("id: x{{ tpl .Values.id . }}"), configMap("a: x{{ tpl .Values.first . }}", "first")];
    expect(await refusalsOf(template.join("---\n"), values)).toEqual([
      "install-object:ConfigMap/first",
      "cluster-lookup:ConfigMap/till",
    ]);
  });

  test("if nobody can tell what it does with an answer", async () => {
    const template = configMap(`a: x{{ with ${OTHER} }}{{ (first .spec.ports).port }}{{ end }}`);
    expect(await refusalsOf(template)).toEqual(["cluster-lookup:pos"]);
  });
});

describe("a chart passes without a word", () => {
  const claim = find("PersistentVolumeClaim", "data");
  test.each([
    ["if the values disable the `lookup`", configMap(`a: x{{ if .Values.keep }}{{ len ${OTHER} }}{{ end }}`)],
    ["if it only checks the answer", configMap(`a: x{{ if ${OTHER} }}{{ fail "exists" }}{{ end }}`)],
    ["if its Job is named after the revision", job('name: "migrate-{{ .Release.Revision }}"')],
    [
      "if it keeps a field that the cluster has filled in",
      `apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: { name: data }\nspec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 1Gi } }
  {{ with ${claim} }}volumeName: {{ .spec.volumeName }}{{ end }}`,
    ],
  ])("%s", async (_, template) => {
    expect(await refusalsOf(template)).toEqual([]);
  });

  test("if it would keep a password that the values give", async () => {
    const password = `{{ dig "data" "password" (b64enc .Values.password) ${find("Secret", "db")} }}`;
    const template = `apiVersion: v1\nkind: Secret\nmetadata: { name: db }\ndata: { password: ${password} }`;
    expect(await refusalsOf(template, "password: ${PASSWORD}", "secretVariables: [PASSWORD]")).toEqual([]);
  });
});

describe("the name of a refusal", () => {
  const labels = 'labels: { helm.sh/chart: "till-{{ .Chart.Version }}" }';
  const namesOf = async (template: string, version: string) => {
    const text = template.replaceAll("till:1@", `till:${version}@`);
    return harmsIn((await build({ ...chart(text, "{}"), "chart/Chart.yaml": chartYaml("till", version) })).err);
  };
  const withArgs = (text: string, args: string) => text.replace(`${DIGEST}"`, `${DIGEST}", args: [${args}]`);
  const choice = (first: string, later: string) => `{{ ternary "${first}" "${later}" .Release.IsInstall }}`;
  const setup = job(`name: "setup-{{ .Chart.Version | replace "." "-" }}", ${labels}`);
  const once = (args: string) => `${WITH_PLAIN}{{ if .Release.IsInstall }}\n${withArgs(setup, args)}{{ end }}`;
  const count = (key: string) => `${key}: {{ dig "data" "${key}" "0" ${OWN} | quote }}`;

  test.each([
    ["a Job", withArgs(setup, choice("greet", "greet-again")), withArgs(setup, choice("greet", "migrate"))],
    ["a Job of an installation", once('greet, "{{ .Chart.Version }}"'), once("reset")],
    [
      "a value that is random in an upgrade",
      deployment("till", 'annotations: { roll: "x{{ if .Release.IsUpgrade }}{{ randAlpha 9 }}{{ end }}" }'),
      withArgs(deployment("till"), choice("reset", "keep")),
    ],
    ["a lookup", configMap(count("LAST")), configMap(`${count("LAST")}\n  ${count("SUM")}`)],
  ])("for %s outlasts a new tag and chart version, but not a new difference", async (_, before, after) => {
    const first = await namesOf(before, "1.0.0");
    expect(first).toHaveLength(1);
    expect(await namesOf(before, "2.1.0")).toEqual(first);
    const later = await namesOf(after, "1.0.0");
    expect(later).toHaveLength(1);
    expect(later).not.toEqual(first);
  });
});
