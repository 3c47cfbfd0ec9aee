import { expect, test } from "vitest";
import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { reinstallingChange } from "../../../shared/render/flux-reinstalls.ts";

function release(spec: JsonObject, installed?: JsonObject): KubeObject {
  const history = [{ name: "db", namespace: "shop", chartName: "pg", ...installed }];
  return {
    apiVersion: "helm.toolkit.fluxcd.io/v2",
    kind: "HelmRelease",
    metadata: { name: "db", namespace: "shop" },
    spec,
    ...(installed && { status: { storageNamespace: "shop", history } }),
  };
}
const chart = (name: string, kind = "HelmRepository") => ({ chart: { spec: { chart: name, sourceRef: { kind } } } });
const LONG = { releaseName: "a".repeat(54) };
const MOVED = { releaseName: "db", targetNamespace: "other" };

test.each<[string, KubeObject, JsonObject, string | null]>([
  ["the defaults are written out", release({}, {}), { releaseName: "db", storageNamespace: "shop" }, null],
  ["a target namespace becomes part of the name", release({}), { targetNamespace: "shop" }, "release name"],
  ["a long name stays", release(LONG, { name: `${"a".repeat(40)}-a3f01b693925` }), LONG, null],
  ["a suspended release moves", release({}, {}), { ...MOVED, suspend: true }, null],
  ["that release is resumed", release({ ...MOVED, suspend: true }, {}), MOVED, "targetNamespace"],
  ["the chart changes", release(chart("pg"), {}), chart("my"), "chart name"],
  [
    "it changes in place",
    release(chart("pg")),
    { ...chart("my"), upgrade: { chartNameChangeStrategy: "InPlaceUpdate" } },
    null,
  ],
  ["a chart that was never installed is taken back", release(chart("my"), {}), chart("pg"), null],
  ["a chart moves in Git", release(chart("a", "GitRepository"), {}), chart("b", "GitRepository"), null],
])("whether Flux uninstalls if %s", (_name, before, spec, change) => {
  expect(reinstallingChange(before, release(spec))).toBe(change);
});
