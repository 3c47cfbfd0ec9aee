import { afterEach, beforeEach, expect, test } from "vitest";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { BUNDLE_YAML, buildAndSign, type FleetFixture, fleetFixture, SITE_YAML, TILL_YAML } from "../fleet-fixture.ts";

let fleet: FleetFixture;
beforeEach(async () => {
  fleet = await fleetFixture();
});
afterEach(() => fleet.remove());

/** Builds, signs, verifies and publishes a version. */
async function release(version: string, source: string) {
  await fleet.write("bundles/pos/bundle.yaml", source.replace(/^version: .*$/m, `version: ${version}`));
  fleet.commit(version);
  await buildAndSign(fleet, version);
  expect(await fleet.skerry("bundle", "verify", `pos@${version}`)).toMatchObject({ code: 0, err: [] });
  expect(await fleet.skerry("bundle", "publish", `pos@${version}`)).toMatchObject({ code: 0, err: [] });
}

test("a bundle with variables, patches, checks and requirements can be published, and then removed", async () => {
  const target = "apiVersion: apps/v1\nkind: Deployment\nmetadata: { name: till, namespace: shop }\n";
  await fleet.write(
    "bundles/pos/north.yaml",
    `${target}spec: { replicas: 3 }\n---\n${target}patch: [{ op: test, path: /spec/replicas, value: 3 }]\n`,
  );
  await fleet.write("bundles/pos/manifests/till.yaml", TILL_YAML.replace('"yes"', '"${GREETING}"'));
  await release(
    "1.4.2",
    `${BUNDLE_YAML}variables: { GREETING: { default: hello, enum: [hello, welcome], settable: hub } }
overlays: [{ sites: { region: north }, patch: north.yaml }]
checks: [{ cel: "object.kind != 'Pod'", message: no bare pods }]
requires: [{ bundle: base, atLeast: 2.1.0 }]
minAgent: 0.1.0
`,
  );
  await release("1.5.0", `${BUNDLE_YAML}from: 1.4.2\nvariables: { GREETING: { default: hello } }\n`);
  await release("2.0.0", `${BUNDLE_YAML.replace(/content: .*\n/, "")}remove: true\n`);
  const { out } = await fleet.skerry("bundle", "ls");
  expect(out.map((line) => line.split(/\s+/).slice(0, 2))).toEqual([
    ["pos@2.0.0", "1.3"],
    ["pos@1.5.0", "1.2"],
    ["pos@1.4.2", "1.1"],
  ]);
});

test("`${` of other tools stays as text, and a variable from site records needs no default", async () => {
  const data = {
    "backup.sh": 'cp -r "${SOURCE:-/data}" "/backup/${REGION}/${TILL}"',
    "run.sh": 'exec till --dir "$${DATA:-$${HOME}/data}" --pid $$',
    "board.json": '{"datasource":"${datasource}"}',
    "relabel.yaml": "replacement: ${1}:9100",
  };
  const scripts = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "scripts", namespace: "shop" }, data };
  await fleet.write("bundles/pos/manifests/scripts.yaml", JSON.stringify(scripts));
  await release("1.4.2", `${BUNDLE_YAML}variables: { REGION: { label: region }, TILL: { type: integer } }\n`);
  const site = SITE_YAML.replace("role: store", "role: store, region: north");
  await fleet.write("../site.yaml", `${site}values: { pos: { TILL: 3 } }\n`);
  expect(await fleet.skerry("site", "sign", "../site.yaml", "--key", "../ada")).toMatchObject({ code: 0 });
  const { out } = await fleet.skerry("bundle", "render", "pos@1.4.2", "--site", "s-0017");
  const objects = out.map((line): KubeObject => JSON.parse(line));
  expect(objects.find(({ metadata }) => metadata.name === "scripts")?.["data"]).toEqual({
    ...data,
    "backup.sh": 'cp -r "${SOURCE:-/data}" "/backup/north/3"',
    "run.sh": 'exec till --dir "${DATA:-${HOME}/data}" --pid $$',
  });
});
