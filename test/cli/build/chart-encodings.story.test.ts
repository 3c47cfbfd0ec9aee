/** What a site gets for a value is what the real Helm renders with that value. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { withSecrets } from "../../../shared/contract/documents/site-secrets.ts";
import { type KubeObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { refusal, rendered } from "../../shared/render/sample.ts";
import { siteDocument } from "../../support/fleet.ts";
import { fc } from "../../support/property.ts";
import { type BuildResult, bundleYaml, chart, configMap, useChartFleet } from "./chart-fleet.ts";

const { build, fleet, renderFor } = useChartFleet({ "s-1": '{ store: "0123" }' });

const DECLARED = "secretVariables: [PASSWORD]\nvariables: { USER: { default: till } }";
const secret = (body: string, name = "db") =>
  `apiVersion: v1\nkind: Secret\nmetadata: { name: "${name}", namespace: shop }\n${body}\n`;

const SPECIAL = [
  ..."\"'\\#:&<>%+/=$@`{}[]|*!,?-~ \t\n\r",
  "\u0001",
  "\u00AD",
  "\u00A0",
  "\u2028",
  "é",
  "😀",
  "${USER}",
];
const unit = fc.constantFrom(...SPECIAL, "a", "Z", "7", "a long word that makes toYaml fold the line");
const VALUES = [
  "Winter26 #7",
  'Xk7 #q"9\\t',
  "123",
  "true",
  "no",
  "null",
  "- a",
  "a: b",
  "-----BEGIN\nkey\n-----END\n",
  ...(await fc.sample(fc.string({ unit, minLength: 1, maxLength: 12 }), { numRuns: 150 })),
];

/** The texts of a Secret, as its Pods read them. */
function textsOf(object: KubeObject | undefined): Record<string, string> {
  const data = Object.entries(objectAt(object ?? {}, "data"));
  const decoded = data.map(([key, value]) => [key, Buffer.from(String(value), "base64").toString()]);
  return { ...Object.fromEntries(decoded), ...objectAt(object ?? {}, "stringData") };
}

/** Renders the first object of a build as an agent does, which has decrypted the password. */
function atSite({ objects, manifest }: BuildResult, password: string, user = "till"): Record<string, string> {
  const sealed = { pos: { values: { PASSWORD: { entry: "1", sealed: "c2VhbGVk" } } } };
  const record = siteDocument({ values: withSecrets({ pos: { USER: user } }, { number: 1, bundles: sealed }) });
  const declared = { variables: manifest?.variables ?? {}, secretVariables: ["PASSWORD"] };
  const inputs = { record, hubValues: {}, secrets: new Map([["${PASSWORD}", password]]) };
  return textsOf(rendered(objects, {}, declared, inputs).objects[0]?.opened?.reveal());
}

describe("a chart that encodes a value", () => {
  const body = `data:
  plain: {{ .password | b64enc }}
  user: {{ .user | b64enc }}
  config.yaml: {{ toYaml .config | b64enc }}
  config.json: {{ toJson .config | b64enc }}
  pretty.json: {{ toPrettyJson .config | b64enc }}
  raw.json: {{ toRawJson .config | b64enc }}
  config.toml: {{ toToml .config | b64enc }}
  settings.ini: {{ printf "password = %s" (quote .password) | b64enc }}
  url: {{ printf "db://%s:%s@db" (urlquery .user) (urlquery .password) | b64enc }}
  registry: {{ dict "auth" (printf "%s:%s" .user .password | b64enc) | toJson | b64enc }}
  json-in.yaml: {{ dict "inner.json" (toJson .config) | toYaml | b64enc }}
  yaml-in.yaml: {{ dict "inner.yaml" (toYaml .config) "line.yaml" (toYaml (dict "a" (print .password "."))) | toYaml | b64enc }}
stringData:
  quoted: {{ quote .password }}
  block.yaml: |
    {{- toYaml .config | nindent 4 }}
    last: line`;
  const template = `{{- range $index, $_ := .Values.sites }}\n---\n${secret(body, "db-{{ $index }}")}{{- end }}`;
  const valuesOf = (password: string, user: string) => ({
    password,
    user,
    config: { mail: { user, password }, list: [password], url: `smtp://${user}:${password}@mail`, port: 25 },
  });
  /** YAML may differ in quotes and line breaks. All other texts must have the same bytes. */
  const meaningOf = (texts: object): object =>
    Object.fromEntries(
      Object.entries(texts).map(([key, text]) => [
        key,
        key.endsWith(".yaml") ? meaningOf(parse(text, { version: "1.1" })) : text,
      ]),
    );

  test("gives a site what Helm renders, for any value of a secret and of an ordinary variable", async () => {
    const values = JSON.stringify({ sites: [valuesOf("${PASSWORD}", "${USER}")] });
    const built = await build(chart(template, values, `${DECLARED}\nplainSecrets: [db-0]`));
    expect([built.err, built.manifest?.minAgent]).toEqual([[], "0.5.0"]);

    // Readers of YAML do not agree whether this character ends a line.
    const cases = VALUES.filter((value) => !value.includes("\u2028")).map((password, index, all) => ({
      password,
      user: all.at(index - 1) ?? "",
    }));
    const file = join(fleet().base, "cases.json");
    writeFileSync(file, JSON.stringify({ sites: cases.map(({ password, user }) => valuesOf(password, user)) }));
    const folder = join(fleet().folder, "bundles/pos/chart");
    const output = execFileSync("helm", ["template", folder, "--values", file], { maxBuffer: 2 ** 26 });
    const byHelm = parseAllDocuments(output.toString(), { version: "1.1" }).map((document) => document.toJS());
    for (const [index, { password, user }] of cases.entries()) {
      const expected = textsOf(byHelm.find(({ metadata }) => metadata.name === `db-${index}`));
      expect(expected["plain"]).toBe(password);
      expect(meaningOf(atSite(built, password, user)), JSON.stringify(password)).toEqual(meaningOf(expected));
    }
  });

  test("still encodes one variable if it refuses long values of another", async () => {
    const check = '{{ if gt (len .Values.user) 32 }}{{ fail "too long" }}{{ end }}';
    const data = `data:\n  a: {{ toJson .Values.password | b64enc }}${check}`;
    const built = await build(chart(secret(data), "password: ${PASSWORD}\nuser: ${USER}", DECLARED));
    expect(atSite(built, 'a"b')).toEqual({ a: '"a\\"b"' });
  });

  test("needs no new agent for a label, which gets its quotes", async () => {
    const data = "config: |\n    {{- toYaml .Values | nindent 4 }}";
    const { err, manifest } = await build(
      chart(configMap(data), "store: ${STORE}", "variables: { STORE: { label: store } }"),
    );
    expect([err, manifest?.minAgent]).toEqual([[], undefined]);
    expect(await renderFor("s-1")).toMatchObject([{ data: { config: 'store: "0123"\n' } }]);
  });
});

describe("a chart that changes only unusual values", () => {
  const withPassword = (body: string) => build(chart(secret(body), "password: ${PASSWORD}", DECLARED));

  test.each([
    [`replace "'" "''"`, "it's", "has other characters", "Winter26"],
    ["trim", "Winter26 ", "begins or ends with white space", "Winter26 #7"],
    ["indent 2 | trimPrefix `  `", "two\nlines", "has several lines", "Winter26 #7"],
  ])("with %s makes the site refuse them", async (pipe, changed, words, unchanged) => {
    const built = await withPassword(`data:\n  a: {{ .Values.password | ${pipe} | b64enc }}`);
    expect(built.err).toEqual([expect.stringMatching(`^warning: .* sites refuse a value that ${words}`)]);
    expect(atSite(built, unchanged)).toEqual({ a: unchanged });
    const refused = refusal(() => atSite(built, changed));
    expect(refused).toMatchObject({ code: "variable", words: expect.stringContaining(`PASSWORD ${words}`) });
    expect(refused.words).not.toContain(changed);
  });

  test("limits only the secret variable of a text", async () => {
    const data = "data:\n  a: {{ print .Values.user (trim .Values.password) | b64enc }}";
    const built = await build(chart(secret(data), "password: ${PASSWORD}\nuser: ${USER}${not one}", DECLARED));
    expect(atSite(built, "Winter26", "till ")).toEqual({ a: "till ${not one}Winter26" });
    expect(refusal(() => atSite(built, "Winter26 ")).code).toBe("variable");
  });

  test("gives a warning if it puts the secret variable into no object", async () => {
    const { err } = await build(chart(configMap("a: b"), "password: ${PASSWORD}", DECLARED));
    expect(err).toContainEqual(expect.stringMatching(/^warning: .*bundle\.yaml:6 \/secretVariables: .*into no object/));
  });

  test("protects the value also if it accepts no long passwords", async () => {
    const check = '{{ if gt (len .Values.password) 32 }}{{ fail "too long" }}{{ end }}';
    const built = await withPassword(`data:\n  a: {{ toYaml .Values | b64enc }}${check}`);
    expect(refusal(() => atSite(built, "Winter26 #7")).code).toBe("variable");
    expect(atSite(built, "Winter26")).toEqual({ a: "password: Winter26" });
  });

  test.each(["{{ .Values.password }}", '"{{ .Values.password }}"'])(
    "is not one that writes %s: it builds as with 0.4.0, and the value arrives exactly",
    async (text) => {
      const built = await withPassword(`stringData:\n  a: ${text}`);
      expect([built.err, built.manifest?.minAgent]).toEqual([[], "0.4.0"]);
      expect(built.objects[0]?.["stringData"]).toEqual({ a: "${PASSWORD}" });
    },
  );
});

describe("a chart with a variable", () => {
  const withUser = (template: string) =>
    build(chart(template, "user: ${USER}", "variables: { USER: { enum: [till, root], default: till } }"));

  test.each([
    ['{{ fail "not as root" }}', "not as root"],
    ["---\njust: text", "not a Kubernetes object"],
  ])("gives a warning if an allowed value leads to %j", async (text, reason) => {
    const template = `${configMap("a: {{ quote .Values.user }}")}{{ if eq .Values.user "root" }}\n${text}\n{{ end }}`;
    expect(await withUser(template)).toMatchObject({
      code: 0,
      err: [expect.stringMatching(`^warning: .*cannot be checked with USER="root": .*${reason}`)],
    });
  });

  test("is refused if it computes a key from the value", async () => {
    const { code, err } = await withUser(configMap("key-{{ len .Values.user }}: a"));
    expect([code, err]).toEqual([1, [expect.stringContaining("the chart computes with ${USER}")]]);
  });

  test("may change characters that no allowed value has", async () => {
    expect((await withUser(configMap('a: {{ .Values.user | replace "<" "-" | quote }}'))).err).toEqual([]);
    expect(await renderFor("s-1")).toMatchObject([{ data: { a: "till" } }]);
  });

  test("builds although it fails with an API that the sites may lack", async () => {
    const check = '{{ if .Capabilities.APIVersions.Has "example.com/v1" }}{{ fail "needs more values" }}{{ end }}';
    expect(await withUser(configMap("a: {{ quote .Values.user }}") + check)).toMatchObject({ code: 0, err: [] });
  });
});

describe("a manifest", () => {
  const manifest = (stringData: object) => ({
    "bundle.yaml": bundleYaml("manifests: manifests", DECLARED),
    "manifests/db.yaml": secret(`stringData: ${JSON.stringify(stringData)}`),
  });

  test("puts any value into JSON, YAML, a URL and base64", async () => {
    const built = await build(
      manifest({
        json: '{ "a": "${PASSWORD | json}", "url": "db://a:${PASSWORD|url|json}@db" }',
        yaml: 'a: "${PASSWORD | yaml}"\nb: $${PASSWORD | yaml}',
        auth: "${begin base64}till:${PASSWORD}${end base64} ${PASSWORD | base64}",
      }),
    );
    expect([built.err, built.manifest?.minAgent]).toEqual([[], "0.5.0"]);
    for (const value of [...VALUES, "\u007F\u0085\uFEFF"]) {
      const { json = "", yaml = "", auth = "" } = atSite(built, value);
      const { a, url } = JSON.parse(json);
      expect([a, decodeURIComponent(new URL(url).password)]).toEqual([value, value]);
      expect(parse(yaml)).toEqual({ a: value, b: "${PASSWORD | yaml}" });
      expect(auth.split(" ").map((part) => Buffer.from(part, "base64").toString())).toEqual([`till:${value}`, value]);
    }
  });

  test.each([
    ['{ "user": "a", "password": ${PASSWORD | json} }', /^variable: .* must stand between double quotes/],
    ["${begin base64}${PASSWORD}", /^variable: each .* needs one/],
    ["${PASSWORD} ${PASSWORD | jsno}", /^policy: .* there is no such encoding.*--accept unreplaced-variable:/s],
  ])("with %s is explained", async (text, message) => {
    expect((await build(manifest({ a: text }))).err).toEqual([expect.stringMatching(message)]);
  });
});
