import { expect, onTestFinished, test } from "vitest";
import { withPullPolicy } from "../../../cli/build/content/pull-policy.ts";
import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { BUNDLE_YAML, fleetFixture, TILL_YAML } from "../fleet-fixture.ts";

const DIGEST = `sha256:${"1".repeat(64)}`;
const LATEST = `till:latest@${DIGEST}`;
const KEPT = "IfNotPresent";

function built(apiVersion: string, kind: string, fields: JsonObject): KubeObject {
  const object = { apiVersion, kind, metadata: { name: "till" }, ...fields };
  const file = { path: "till.json", object, bytes: Buffer.from(JSON.stringify(object)), where: () => "" };
  return JSON.parse(String(withPullPolicy(file, []).bytes));
}

test.each<[string, string | null, string | null]>([
  ["till:1", "Always", KEPT],
  ["till:latest", "Always", KEPT],
  ["till:latest", null, KEPT],
  ["registry:5000/till:latest", "", KEPT],
  ["till:latest", "Never", "Never"],
  ["till", null, null],
  ["registry:5000/latest", null, null],
  ["till:1-latest", null, null],
  ["till:latest-alpine", null, null],
])("%s with a digest and the policy %j gets %j", (name, imagePullPolicy, wanted) => {
  const containers = [{ image: `${name}@${DIGEST}`, imagePullPolicy }];
  expect(built("v1", "Pod", { spec: { containers } })).toMatchObject({
    spec: { containers: [{ imagePullPolicy: wanted }] },
  });
});

test("init containers and image volumes get the policy too", () => {
  const spec = { initContainers: [{ image: LATEST }], volumes: [{ emptyDir: {} }, { image: { reference: LATEST } }] };
  const job = (pod: JsonObject) => ({ spec: { jobTemplate: { spec: { template: { spec: pod } } } } });
  expect(built("batch/v1", "CronJob", job(spec))).toMatchObject(
    job({ initContainers: [{ imagePullPolicy: KEPT }], volumes: [{}, { image: { pullPolicy: KEPT } }] }),
  );
});

test("a custom kind gains no field, and keeps `Always` for an image that its controller chooses", () => {
  const containers = [{ image: LATEST }, { imagePullPolicy: "Always" }, { image: LATEST, imagePullPolicy: "Always" }];
  expect(built("example.com/v1", "Till", { spec: { containers } })["spec"]).toEqual({
    containers: [{ image: LATEST }, { imagePullPolicy: "Always" }, { image: LATEST, imagePullPolicy: KEPT }],
  });
});

test("a JSON patch cannot bring `Always` back", () => {
  const patch = [
    { op: "add", path: "/spec/template/spec/containers/0/imagePullPolicy", value: "Always" },
    { op: "add", path: "/spec/template/spec/containers/-", value: { image: LATEST } },
    { op: "add", path: "/spec/template/spec/restartPolicy", value: "Always" },
  ];
  expect(built("apps/v1", "Deployment", { patch })["patch"]).toMatchObject([
    { value: KEPT },
    { value: { imagePullPolicy: KEPT } },
    { value: "Always" },
  ]);
});

test("a site gets the policy, unless it takes the workload over or a variable sets it", async () => {
  const fleet = await fleetFixture();
  onTestFinished(() => fleet.remove());
  await fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada");
  const build = async (policy: string, settings = "") => {
    await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML + settings);
    const till = TILL_YAML.replace("\n---", `\n          imagePullPolicy: ${policy}\n---`);
    await fleet.write("bundles/pos/manifests/till.yaml", till);
    fleet.commit("pull policy");
    const { code, err } = await fleet.skerry("bundle", "build", "bundles/pos");
    if (code !== 0) return { err, policy: "refused" };
    const { out } = await fleet.skerry("bundle", "render", "pos@1.4.2", "--site", "s-0017");
    return { err, policy: /"imagePullPolicy":"(\w+)"/.exec(out.join())?.[1] };
  };
  expect(await build("Always")).toEqual({ err: [], policy: KEPT });
  const takeover = "drift: { ignore: [{ paths: [/spec/template/spec/containers/0/image], only: digest }] }\n";
  expect(await build("Always", takeover)).toEqual({ err: [], policy: "Always" });
  const variables = "variables: { PULL: { default: IfNotPresent, enum: [IfNotPresent, Always] } }\n";
  const { err, policy } = await build("${PULL}", variables);
  expect([policy, err.join("\n")]).toEqual([
    "refused",
    expect.stringMatching(/stays down.*till\.yaml:15.*always-pull:/s),
  ]);
});
