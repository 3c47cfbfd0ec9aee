import { expect, test } from "vitest";
import { bundleYaml, chartYaml, useBuildTools } from "../build/chart-fleet.ts";
import { SOURCE, team } from "./team.ts";

useBuildTools();

const secret = (value: string): string =>
  `apiVersion: v1\nkind: Secret\nmetadata: { name: db }\nstringData:\n  password: ${value}\n`;
const kustomized = (kustomization: string, value = "Winter2661") => ({
  "kustomization.yaml": kustomization,
  "db.yaml": secret(value),
});
const chart = (value: string) => ({
  "chart/Chart.yaml": chartYaml("db"),
  "chart/values.yaml": "auth: { password: Winter2661 }",
  "chart/templates/db.yaml": secret("{{ .Values.auth.password }}"),
  "values.yaml": `auth: { password: ${value} }`,
});

test.each([
  ["key=value", kustomized("secretGenerator: [{ name: db, literals: [password=Winter2661, user] }]")],
  ["settings for a Secret", kustomized('patches: [{ patch: "kind: Secret\\nstringData: { a: Winter2661 }" }]')],
  ["names no anchor", kustomized("resources: [db.yaml]", "*Winter2661")],
  ["is not valid YAML", kustomized("resources: [db.yaml]", "{{Winter2661}}")],
  ["names no anchor", chart('"*Winter2661"')],
  ["is not valid YAML", chart('"{{Winter2661}}"')],
  ["non-table value", chart("{ from: vault }")],
])("a message of Helm or kustomize says '%s', and quotes no value", async (words, files) => {
  const laptop = (await team()).host.clone();
  laptop.write(
    SOURCE,
    bundleYaml("db.yaml" in files ? "kustomize: ." : "helm: chart, namespace: shop, values: values.yaml"),
  );
  for (const [file, text] of Object.entries(files)) laptop.write(`bundles/pos/${file}`, text);
  const { text } = await laptop.skerry("plan");
  expect(text).toContain(words);
  expect(text).not.toContain("2661");
});
