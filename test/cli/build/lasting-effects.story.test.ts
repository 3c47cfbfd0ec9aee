import { expect, onTestFinished, test } from "vitest";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { claim, definition, statefulSet, volumes } from "../../agent/reconcile/recovery.ts";
import { BUNDLE_YAML, buildAndSign, fleetFixture, ROOT_YAML } from "../fleet-fixture.ts";

test("a build warns about the loss of data, and refuses a storage version that cannot go back", async () => {
  const fleet = await fleetFixture(ROOT_YAML.replace('"*.apps"', "CustomResourceDefinition.apiextensions.k8s.io"));
  onTestFinished(() => fleet.remove());
  const build = async (version: string, rules: string, objects: KubeObject[]): Promise<string[]> => {
    await fleet.write("bundles/pos/bundle.yaml", `${BUNDLE_YAML.replace("1.4.2", version)}${rules}\n`);
    await fleet.write(
      "bundles/pos/manifests/till.yaml",
      objects.map((object) => JSON.stringify(object)).join("\n---\n"),
    );
    fleet.commit(version);
    return (await fleet.skerry("bundle", "build", "bundles/pos")).err;
  };
  await build("1.0.0", "", [definition("example.com", "v1beta1")]);
  await buildAndSign(fleet, "1.0.0");
  await fleet.skerry("bundle", "publish", "pos@1.0.0");
  const data = [statefulSet("shop", "ready", volumes("1Gi")), claim("shop")];
  const recreate = "recreate: [{ kind: PersistentVolumeClaim }]";
  expect(await build("2.0.0", recreate, [...data, definition("example.com", "v1beta1", "v1")])).toEqual([
    expect.stringMatching(/till.yaml:1.*sites use Retain unless prune.allow has \{ kind: StatefulSet, name: db \}/),
    expect.stringMatching(/till.yaml:3.*`recreate` loses the data of this object/),
    expect.stringMatching(/^policy: 1.0.0 does not have the storage version v1,.*till.yaml:5/),
  ]);
  const allow = `${recreate}\nprune: { allow: [{ kind: PersistentVolumeClaim }] }`;
  expect(await build("2.0.1", allow, [...data, definition("example.com", "v1", "v1beta1")])).toEqual([]);
});
