import { expect, it } from "vitest";
import { helmChartHarms } from "../../../cli/checks/helm-chart-harms.ts";
import { installerWarnings } from "../../../cli/checks/installer-warnings.ts";
import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { deployment } from "../../agent/reconcile/lab-site.ts";
import { helmChart } from "../../agent/reconcile/next-to-k3s.ts";
import { map } from "../../agent/reconcile/order.ts";
import { withPod } from "../../agent/reconcile/recovery.ts";
import { version } from "./sample-version.ts";

const CHART = helmChart("ledger", "shop");
const RELEASE = helmChart("ledger", "shop", { apiVersion: "helm.toolkit.fluxcd.io/v2", kind: "HelmRelease" });
const annotated = (annotations: JsonObject): KubeObject => ({ ...CHART, metadata: { ...CHART.metadata, annotations } });
const CHECKED = { health: { checks: [{ name: "ledger" }] } };

it.each([
  [CHART, "helmcharts.helm.cattle.io/unmanaged"],
  [RELEASE, "spec.suspend"],
])("warns of a removed $kind, and says how to keep the data", (installer, setting) => {
  expect(installerWarnings(version([installer]), version([]))).toEqual([
    expect.stringMatching(`uninstalls the Helm release.* Sites keep it .*${setting}`),
  ]);
  const allowed = version([], { prune: { allow: [{ kind: installer.kind }] } });
  expect(installerWarnings(version([installer]), allowed)[0]).toContain("the data of the release is lost");
});

it("does not warn of an object that stays", () => {
  expect(installerWarnings(version([CHART]), version([CHART]))).toEqual([]);
  expect(installerWarnings(version([annotated({ "skerry.dev/prune": "never" })]), version([]))).toEqual([]);
  const beta = { ...RELEASE, apiVersion: "helm.toolkit.fluxcd.io/v2beta2" };
  expect(installerWarnings(version([beta]), version([RELEASE]))).toEqual([]);
});

it("does not warn when a HelmChart becomes unmanaged", () => {
  const unmanaged = annotated({ "helmcharts.helm.cattle.io/unmanaged": "true" });
  expect(installerWarnings(version([CHART]), version([unmanaged]))).toEqual([]);
});

it.each([
  CHART,
  { ...CHART, kind: "HelmChartConfig" },
  { ...RELEASE, spec: { upgrade: { disableWait: true } } },
  map("kube-system", "coredns-custom"),
])("says that sites cannot see the effect of a $kind, unless the bundle has a check", (object) => {
  expect(installerWarnings(null, version([object]))).toEqual([expect.stringContaining("cannot see the health")]);
  expect(installerWarnings(null, version([object], CHECKED))).toEqual([]);
});

it("sites see the effect of a ConfigMap that the bundle reads", () => {
  const reader = withPod(deployment("vip", "ready", {}, "kube-system"), {
    volumes: [{ name: "a", configMap: { name: "vip" } }],
  });
  expect(installerWarnings(null, version([map("kube-system", "vip"), reader]))).toEqual([]);
});

it("refuses a chart that moves to another namespace, but not a usual upgrade", () => {
  const harmsOf = (spec: JsonObject) =>
    helmChartHarms(version([CHART]), version([{ ...CHART, spec: { targetNamespace: "shop", ...spec } }]));
  expect(harmsOf({ version: "2" })).toEqual([]);
  expect(harmsOf({ version: "2", failurePolicy: "reinstall" })).toEqual([]);
  expect(harmsOf({ targetNamespace: "bar", failurePolicy: "retry" })).toMatchObject([
    { kind: "loss", message: expect.stringContaining("in shop keeps running") },
  ]);
});

it.each([
  [undefined, null, []],
  [undefined, undefined, []],
  ["retry", null, []],
  ["abort", null, ["blocks the rollback and every later version"]],
  ["retry", undefined, []],
  ["abort", "retry", []],
])("judges the policy %s of a changed chart together with %s of its HelmChartConfig", (own, other, texts) => {
  const configs =
    other === null ? [] : [{ ...CHART, kind: "HelmChartConfig", spec: other ? { failurePolicy: other } : {} }];
  const changed = { ...CHART, spec: { targetNamespace: "shop", ...(own && { failurePolicy: own }) } };
  const harms = helmChartHarms(version([CHART, ...configs]), version([changed, ...configs]));
  expect(harms.map(({ message }) => message)).toEqual(texts.map((text) => expect.stringContaining(text)));
});

it("warns that Flux uninstalls a release that gets another name", () => {
  const renamed = { ...RELEASE, spec: { targetNamespace: "shop", releaseName: "books" } };
  const warningsOf = (manifest = {}) => installerWarnings(version([RELEASE]), version([renamed], manifest));
  expect(warningsOf()).toEqual([expect.stringMatching(/changes the release name .* A site refuses/)]);
  expect(warningsOf({ prune: { allow: [{ kind: "HelmRelease" }] } })).toEqual([expect.stringContaining("is lost")]);
});
