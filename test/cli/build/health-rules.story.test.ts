import { readFile } from "node:fs/promises";
import { afterAll, beforeAll, expect, test } from "vitest";
import { kindsWithoutRule } from "../../../cli/build/checks/health-rules.ts";
import { readManifests } from "../../../cli/build/content/manifests.ts";
import { BUNDLE_YAML, type FleetFixture, fleetFixture } from "../fleet-fixture.ts";

let fleet: FleetFixture;
beforeAll(async () => {
  fleet = await fleetFixture();
});
afterAll(() => fleet.remove());

/** Builds with these lines below `health:`, which is line 6. */
async function build(...rules: string[]) {
  const text = `${BUNDLE_YAML}health:\n  rules:\n${rules.map((rule) => `    - ${rule}\n`).join("")}`;
  await fleet.write("bundles/pos/bundle.yaml", text);
  fleet.commit("rules");
  return await fleet.skerry("bundle", "build", "bundles/pos");
}

test("the manifest has the rules and the default times", async () => {
  const rule = { apiVersion: "apps/v1", kind: "Deployment", cel: "object.status.readyReplicas >= 1" };
  const { code, err } = await build(JSON.stringify(rule));
  expect([code, err]).toEqual([0, []]);
  const manifest = JSON.parse(await readFile(`${fleet.folder}/.skerry/pos/1.4.2/bundle.json`, "utf8"));
  expect(manifest.health).toEqual({ holdFor: "30s", deadline: "10m", rules: [rule] });
});

const GOOD = "{ apiVersion: apps/v1, kind: Deployment, cel: 'true' }";

test.each([
  ["invalid", [GOOD.replace("'true'", "'object.'")], "schema: invalid CEL expression", ":8 /health/rules/0/cel)"],
  [
    "not a boolean",
    [GOOD.replace("'true'", "'1 + 1'")],
    "schema: the result of the expression is of type int",
    ":8 /health/rules/0/cel)",
  ],
  ["without a kind", ["{ apiVersion: v1, cel: 'true' }"], "schema: ", ":8 /health/rules/0"],
  ["a duplicate", [GOOD, GOOD], "schema: there is already a health rule for apps/v1 Deployment", ":9 /health/rules/1)"],
  [
    "for an apiVersion that the bundle does not use",
    [GOOD, GOOD.replace("/v1", "/v1beta1")],
    "schema: the bundle has no apps/v1beta1 Deployment",
    ":9 /health/rules/1); write its apiVersion: apps/v1",
  ],
  [
    "for a kind that the bundle does not have",
    ["{ apiVersion: example.com/v1, kind: Till, cel: 'true' }"],
    "schema: the bundle has no example.com/v1 Till",
    ":8 /health/rules/0); remove the rule",
  ],
])("refuses a rule that is %s", async (_, rules, words, where) => {
  const { code, err } = await build(...rules);
  expect(code).toBe(1);
  expect(err[0]).toContain(words);
  expect(err[0]).toContain(`bundles/pos/bundle.yaml${where}`);
});

const CUSTOM = `apiVersion: example.com/v1
kind: Till
metadata: { name: till, namespace: shop }
---
apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: { name: till, namespace: shop }
---
apiVersion: example.com/v1
kind: Drawer
metadata: { name: till, namespace: shop }
`;

test("a custom kind without a rule gives a warning", async () => {
  await fleet.write("bundles/pos/manifests/custom.yaml", CUSTOM);
  const { code, err } = await build("{ apiVersion: example.com/v1, kind: Drawer, cel: 'true' }");
  expect(code).toBe(0);
  expect(err).toEqual([
    "warning: bundles/pos/bundle.yaml:6 /health: no health rule for Till.example.com: only common conditions such as Ready are checked; add a rule under health.rules",
  ]);
});

test.each([
  ["{ spec: { type: object } }", 0],
  ["{ status: { properties: { conditions: { type: array } } } }", 0],
  ["{ status: { properties: { phase: { type: string } } } }", 1],
])("a kind whose CRD has the fields %s gives %i warnings", (fields, count) => {
  const text = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: tills.example.com }
spec:
  group: example.com
  names: { kind: Till }
  versions: [{ name: v1, schema: { openAPIV3Schema: { properties: ${fields} } } }]
---
${CUSTOM.split("---")[0]}`;
  const { files } = readManifests([{ path: "till.yaml", text }]);
  expect(kindsWithoutRule({ holdFor: "1m", deadline: "5m" }, files, String)).toHaveLength(count);
});
