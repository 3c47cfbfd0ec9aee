import { expect, test } from "vitest";
import { openRepository } from "../../../cli/git/repository.ts";
import { findVersion } from "../../../cli/inspect/versions.ts";
import { BUNDLE_YAML } from "../fleet-fixture.ts";
import { ADA, type ReleaseFleet, releaseFleet } from "./release-fleet.ts";

const IMAGE = `registry.example.com/till:1.0.0@sha256:${"9".repeat(64)}`;
const FIX = "and no wave tests it: add the line `restartOnChange: true` to bundle.yaml";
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

/** The warnings of a release of `pos` with these objects, and these further lines in bundle.yaml. */
async function warningsOf(fleet: ReleaseFleet, objects: string, lines = ""): Promise<string[]> {
  await fleet.write("bundles/pos/manifests/more.yaml", objects);
  await fleet.write("bundles/pos/bundle.yaml", BUNDLE_YAML + lines);
  const { code, err } = await fleet.skerry("release", "pos", ...ADA);
  expect(code, err.join("\n")).toBe(0);
  return err
    .filter((line) => /no wave tests|this version deletes/.test(line))
    .map((line) => line.replace("warning: apps/v1 ", ""));
}

test("a release names the workloads that will not see a changed file, overlay or default", async () => {
  const fleet = await releaseFleet();
  expect(await warningsOf(fleet, prices("tea: a, tax: a") + WORKLOADS)).toEqual([]);
  const [all, tax] = ["all", "tax"].map(
    (name) => `Deployment shop/${name} will not see the change of ConfigMap prices, ${FIX}`,
  );
  const objects = prices('tea: "${TEA}", tax: a') + WORKLOADS;
  const variable = (value: string) => `variables: { TEA: { default: ${value}, enum: [a, b] } }\n`;
  expect(await warningsOf(fleet, objects, variable("a"))).toEqual([all]);
  expect(await warningsOf(fleet, objects, variable("b"))).toEqual([all]);
  await fleet.write("bundles/pos/north.yaml", prices("tax: b"));
  const overlay = "overlays: [{ sites: { region: north }, patch: north.yaml }]\n";
  expect(await warningsOf(fleet, objects, variable("b") + overlay)).toEqual([all, tax]);
  expect(await warningsOf(fleet, objects, `${variable("a")}restartOnChange: true\n`)).toEqual([]);
});

test("a bundle with secret variables needs no line", async () => {
  const fleet = await releaseFleet();
  const login = 'apiVersion: v1\nkind: Secret\nmetadata: { name: db, namespace: shop }\nstringData: { PW: "${PW}" }\n';
  const version = (tea: string) => `${login}---\n${prices(`tea: ${tea}`)}${workload("all", ALL)}`;
  await warningsOf(fleet, version("a"), "secretVariables: [PW]\n");
  expect(await warningsOf(fleet, version("b"), "secretVariables: [PW]\n")).toEqual([]);
});

test("it names Pods that no site restarts, and configuration that leaves while it is read @long", async () => {
  const fleet = await releaseFleet();
  const byHand = workload("scale", ALL, { kind: "DaemonSet", spec: "updateStrategy: { type: OnDelete }" });
  await warningsOf(fleet, prices("tea: a") + byHand, "restartOnChange: true\n");
  expect(await warningsOf(fleet, prices("tea: b") + byHand, "restartOnChange: true\n")).toEqual([
    expect.stringMatching(/^DaemonSet shop\/scale will not see .* a site cannot restart its Pods/),
  ]);
  expect(await warningsOf(fleet, byHand, "restartOnChange: true\n")).toEqual([
    expect.stringContaining("shop/scale needs ConfigMap shop/prices, which this version deletes"),
  ]);
});

test("a new bundle restarts its workloads, and agents of any version take it", async () => {
  const fleet = await releaseFleet();
  await fleet.write("bundles/menu/all.yaml", (prices("tax: a") + WORKLOADS).replaceAll("shop", "menu"));
  await fleet.ok("release", "menu", ...ADA);
  const { manifest, files } = await findVersion(await openRepository(fleet.folder), "menu", "0.1.0");
  const annotations = files.map(({ bytes }) => /restart-on-change":"(\w+)/.exec(Buffer.from(bytes).toString())?.[1]);
  expect(annotations.toSorted()).toEqual(["false", "true", "true", undefined]);
  expect(manifest.minAgent).toBeUndefined();
});
