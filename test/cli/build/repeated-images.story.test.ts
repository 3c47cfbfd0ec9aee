import { expect, test } from "vitest";
import { bundleYaml, configMap, DIGEST, useChartFleet } from "./chart-fleet.ts";

const { build, renderFor } = useChartFleet({ "s-1": "{}" });

const IMAGE = "registry.example.com/manager";
const container = (image: string) => ({
  name: "manager",
  image,
  command: ["manager", "--manager-image", image],
  args: [`--self=${image}`, "db:5432"],
  env: [{ name: "SELF", value: image }],
});
const pod = (name: string, ...containers: object[]) => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, namespace: "shop" },
  spec: { containers },
});
const files = (more: string, tag: string) => ({
  "bundle.yaml": bundleYaml("manifests: manifests", `overlays: [{ sites: {}, patch: patch.json }]\n${more}`),
  "lock.yaml": `kind: BundleLock/v1\nimages: { "${IMAGE}:${tag}": ${DIGEST}, manager: ${DIGEST} }`,
  "manifests/a.json": JSON.stringify(pod("a", container(`${IMAGE}:1`))),
  "manifests/b.json": JSON.stringify(pod("b", { name: "b", image: "manager", args: ["manager"] })),
  "patch.json": JSON.stringify({
    ...pod("b"),
    spec: undefined,
    patch: [{ op: "add", path: "/spec/containers/0/args/-", value: `${IMAGE}:1` }],
  }),
});

test.each([
  ["its digest", "", "1"],
  ["its new tag", `images: [{ name: ${IMAGE}, tag: "2" }]`, "2"],
])("arguments and variables that repeat an image get %s", async (_, more, tag) => {
  expect(await build(files(more, tag))).toMatchObject({ code: 0, err: [] });
  const pinned = `${IMAGE}:${tag}@${DIGEST}`;
  expect(await renderFor("s-1")).toMatchObject([pod("a", container(pinned)), pod("b", { args: ["manager", pinned] })]);
});

test("the build says where the same image stays without its digest", async () => {
  const settings = configMap(`JOB_IMAGE: ${IMAGE}:1`, "settings, namespace: shop");
  expect((await build({ ...files("", "1"), "manifests/c.yaml": settings })).err).toEqual([
    expect.stringContaining(`this text differs from ${IMAGE}:1@${DIGEST} of a container`),
  ]);
});
