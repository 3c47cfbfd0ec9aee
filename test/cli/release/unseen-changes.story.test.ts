import { rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { openRepository } from "../../../cli/git/repository.ts";
import { findVersion } from "../../../cli/inspect/versions.ts";
import { BUNDLE_YAML } from "../fleet-fixture.ts";
import { ADA, type ReleaseFleet, releaseFleet } from "./release-fleet.ts";

const IMAGE = `registry.example.com/till:1.0.0@sha256:${"9".repeat(64)}`;
const ALL = "envFrom: [{ configMapRef: { name: prices } }]";

const workload = (name: string, reads: string, { kind = "Deployment", metadata = "", spec = "" } = {}) => `---
apiVersion: apps/v1
kind: ${kind}
metadata: { name: ${name}, namespace: shop${metadata} }
spec:
  ${spec}
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec: { containers: [{ name: till, image: "${IMAGE}", ${reads} }] }
`;
const prices = (data: string) =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: prices, namespace: shop }\ndata: { ${data} }\n`;
const WORKLOADS = [
  workload("all", ALL),
  workload("tax", "env: [{ name: TAX, valueFrom: { configMapKeyRef: { name: prices, key: tax } } }]"),
  workload("reloads", ALL, { metadata: ', annotations: { skerry.dev/restart-on-change: "false" }' }),
].join("");

/** The refusals of a release of `pos` with these objects, and these further lines in bundle.yaml. */
async function refusalsOf(fleet: ReleaseFleet, objects: string, lines = ""): Promise<string[]> {
  await fleet.write("bundles/pos/manifests/more.yaml", objects);
  await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML + lines);
  const { code, err } = await fleet.skerry("release", "pos", ...ADA);
  const refusals = err.filter((line) => line.startsWith("policy: "));
  expect(code, err.join("\n")).toBe(refusals.length === 0 ? 0 : 1);
  return refusals.map((line) => line.replace("policy: apps/v1 ", ""));
}

async function restartsOf(fleet: ReleaseFleet, name: string, version: string): Promise<string[]> {
  const { files } = await findVersion(await openRepository(fleet.folder), name, version);
  return files
    .flatMap(({ bytes }) => /restart-on-change":"(\w+)/.exec(String(Buffer.from(bytes)))?.[1] ?? [])
    .toSorted();
}

test("workloads restart for a changed ConfigMap, unless they or bundle.yaml decline", async () => {
  const fleet = await releaseFleet();
  await refusalsOf(fleet, prices("tea: a, tax: a") + WORKLOADS);
  expect(await refusalsOf(fleet, prices("tea: b, tax: b") + WORKLOADS)).toEqual([]);
  expect(await restartsOf(fleet, "pos", "1.4.3")).toEqual(["false", "true", "true", "true"]);
  await refusalsOf(fleet, prices("tea: c, tax: b") + WORKLOADS, "restartOnChange: false\n");
  expect(await restartsOf(fleet, "pos", "1.4.4")).toEqual(["false"]);
});

test("a release is refused for Pods that no site restarts, and configuration that leaves while it is read @long", async () => {
  const fleet = await releaseFleet();
  const byHand = workload("scale", ALL, { kind: "DaemonSet", spec: "updateStrategy: { type: OnDelete }" });
  await refusalsOf(fleet, prices("tea: a") + byHand);
  expect(await refusalsOf(fleet, prices("tea: b") + byHand)).toEqual([
    expect.stringMatching(/^DaemonSet shop\/scale will not see .* a site cannot restart its Pods/),
  ]);
  expect(await refusalsOf(fleet, byHand)).toEqual([
    expect.stringContaining("shop/scale needs ConfigMap shop/prices, which this version deletes"),
  ]);
});

test("a written and a generated bundle.yaml behave alike", async () => {
  const fleet = await releaseFleet();
  const settingsOf = async (name: string) => {
    for (const tax of ["a", "b", "c"]) {
      await fleet.write(
        `bundles/${name}/manifests/all.yaml`,
        (prices(`tax: ${tax}`) + WORKLOADS).replaceAll("shop", name),
      );
      await fleet.ok("release", name, ...ADA);
    }
    const { version, health, floor, drift, prune, hold, recreate } = fleet.newest(name);
    return { health, floor, drift, prune, hold, recreate, restarts: await restartsOf(fleet, name, version) };
  };
  await fleet.write("bundles/written/bundle.yaml", BUNDLE_YAML.replace("name: pos", "name: written"));
  const written = await settingsOf("written");
  expect(written).toMatchObject({ health: { holdFor: "30s" }, floor: [1, 1], restarts: ["false", "true", "true"] });
  expect(await settingsOf("released")).toEqual(written);
  await fleet.ok("bundle", "init", "begun");
  await rm(join(fleet.folder, "bundles/begun/manifests/hello.yaml"));
  expect(await settingsOf("begun")).toEqual(written);
});
