import { expect, test } from "vitest";
import { otherImages, pinnableImages } from "../../../cli/build/images/custom-images.ts";
import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";

const object = (apiVersion: string, kind: string, rest: JsonObject): KubeObject => ({
  apiVersion,
  kind,
  metadata: { name: "a", annotations: { image: "shop/logo:1" } },
  ...rest,
});
const pod = (container: JsonObject) => object("v1", "Pod", { spec: { containers: [{ image: "a:1", ...container }] } });
const plan = (image: string) => object("upgrade.cattle.io/v1", "Plan", { spec: { upgrade: { image } } });

test.each<[string, KubeObject, "pinned" | "named" | "no image"]>([
  ["a Plan", plan("shop/b:1"), "pinned"],
  ["a Plan whose controller chooses the tag", plan("localhost:5000/b"), "named"],
  ["CloudNativePG", object("postgresql.cnpg.io/v1", "Cluster", { spec: { imageName: "postgres:17" } }), "pinned"],
  ["an unknown kind", object("example.com/v1", "Till", { spec: { db: { image: "redis" } } }), "named"],
  ["an environment variable", pod({ env: [{ name: "WORKER_IMAGE", value: "shop/b:1" }] }), "named"],
  ["a flag", pod({ args: ["--solver-image=shop/b:1"] }), "named"],
  ["the word after a flag", pod({ command: ["run", "--manager-image", "shop/b:1"] }), "named"],
  ["a ConfigMap", object("v1", "ConfigMap", { data: { JOB_IMAGE: "shop/b:1" } }), "named"],
  ["a switch", pod({ env: [{ name: "RESIZE_IMAGE", value: "true" }] }), "no image"],
  ["a picture", pod({ env: [{ name: "LOGO_IMAGE", value: "static/logo.png" }] }), "no image"],
  ["an address", pod({ env: [{ name: "DB", value: "db:5432" }] }), "no image"],
])("%s", (_title, input, expected) => {
  const counts = { pinned: [1, 1], named: [0, 1], "no image": [0, 0] }[expected];
  expect([pinnableImages(input).length, otherImages(input).length]).toEqual(counts);
});
