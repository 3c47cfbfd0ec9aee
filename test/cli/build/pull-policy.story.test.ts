import { expect, onTestFinished, test } from "vitest";
import { pullPolicyWarnings } from "../../../cli/build/checks/pull-policy.ts";
import type { JsonObject } from "../../../shared/kubernetes/kube-object.ts";
import { BUNDLE_YAML, fleetFixture, TILL_YAML } from "../fleet-fixture.ts";

const DIGEST = `sha256:${"1".repeat(64)}`;

function warnedFields(apiVersion: string, kind: string, spec: JsonObject): unknown[] {
  const object = { apiVersion, kind, metadata: { name: "till" }, spec };
  return pullPolicyWarnings({ path: "till.json", object }).map(({ where }) => where?.split(" ").at(-1));
}

test.each<[string, string | null, string[]]>([
  ["till:1", "Always", ["imagePullPolicy"]],
  ["till:latest", "Always", ["imagePullPolicy"]],
  ["till:latest", null, ["image"]],
  ["registry:5000/till:latest", "", ["image"]],
  ["till:latest", "IfNotPresent", []],
  ["till:latest", "Never", []],
  ["till", null, []],
  ["registry:5000/latest", null, []],
  ["till:1-latest", null, []],
  ["till:latest-alpine", null, []],
])("%s with a digest and the policy %j: warns about %j", (name, imagePullPolicy, keys) => {
  const containers = [{ image: `${name}@${DIGEST}`, imagePullPolicy }];
  expect(warnedFields("v1", "Pod", { containers })).toEqual(keys.map((key) => `/spec/containers/0/${key}`));
});

test("all images of all Pod templates count", () => {
  const image = `till:latest@${DIGEST}`;
  const volumes = [{ emptyDir: {} }, { image: { reference: image } }];
  const spec = { initContainers: [{ image }], containers: [{ image: `till@${DIGEST}` }, { image }], volumes };
  const below = (path: string) =>
    ["initContainers/0/image", "containers/1/image", "volumes/1/image/reference"].map((end) => `${path}/${end}`);
  expect(warnedFields("batch/v1", "CronJob", { jobTemplate: { spec: { template: { spec } } } })).toEqual(
    below("/spec/jobTemplate/spec/template/spec"),
  );
  expect(warnedFields("example.com/v1", "Till", { pod: spec })).toEqual(below("/spec/pod"));
});

test("the build names the line and the cure, also if only some sites get the policy", async () => {
  const fleet = await fleetFixture();
  onTestFinished(() => fleet.remove());
  const build = async (manifest: string) => {
    await fleet.write("bundles/pos/manifests/till.yaml", manifest);
    fleet.commit("pull policy");
    const { code, err } = await fleet.skerry("bundle", "build", "bundles/pos");
    expect(code).toBe(0);
    return err;
  };
  const latest = TILL_YAML.replace(":1.4.2@", ":latest@");
  const withPolicy = (policy: string) => latest.replace("\n---", `\n          imagePullPolicy: ${policy}\n---`);
  expect(await build(latest)).toEqual([
    expect.stringMatching(/^warning: \S+till\.yaml:14 .* write `imagePullPolicy: IfNotPresent`; another tag is not/),
  ]);
  expect(await build(withPolicy("IfNotPresent"))).toEqual([]);
  const variables = "variables: { PULL: { default: IfNotPresent, enum: [IfNotPresent, Always] } }\n";
  await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML + variables);
  expect(await build(withPolicy("${PULL}"))).toEqual([expect.stringMatching(/till\.yaml:15 .*with `Always`/)]);
});
