import { expect, it } from "vitest";
import { NO_FACTS } from "../../../cli/checks/check-facts.ts";
import { checkVersion } from "../../../cli/checks/check-version.ts";
import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import {
  configMap,
  object,
  other,
  pos,
  refusalText,
  refused,
  refusedKinds,
  service,
  update,
  workload,
} from "./version-lab.ts";

const set = (storage: string, spec: JsonObject = {}) => {
  const volumeClaimTemplates = [{ metadata: { name: "data" }, spec: { resources: { requests: { storage } } } }];
  return workload("db", { kind: "StatefulSet", spec: { volumeClaimTemplates, ...spec } });
};
const secret = (fields: JsonObject) => object("v1", "Secret", "db", fields);
const binding = (name: string) =>
  object("rbac.authorization.k8s.io/v1", "RoleBinding", "till", { roleRef: { kind: "Role", name } });
const frozen = (text: string) => configMap("till", { text }, { immutable: true });
const change = (before: KubeObject, after: KubeObject, settings = {}) =>
  update(pos(1, [before]), pos(2, [after], settings));

it.each<[string, KubeObject, KubeObject]>([
  ["spec.selector", workload("till"), workload("till", { app: "pos" })],
  ["spec.volumeClaimTemplates", set("1Gi"), set("2Gi")],
  ["spec.serviceName", set("1Gi"), set("1Gi", { serviceName: "db" })],
  ["spec.clusterIP", service("till"), service("till", { clusterIP: "None" })],
  ["spec.clusterIP", service("till", { clusterIP: "None" }), service("till")],
  ["type", secret({}), secret({ type: "kubernetes.io/tls" })],
  ["roleRef.name", binding("reader"), binding("writer")],
  ["data", frozen("a"), frozen("b")],
])("a change of %s is refused, unless the object is recreated or the field is ignored", (field, before, after) => {
  const rule = { kind: after.kind, name: after.metadata.name };
  expect(refusedKinds(change(before, after))).toEqual(["immutable-field"]);
  expect(refusalText(change(before, after))).toContain(`changes ${field}, which Kubernetes refuses`);
  expect(refusalText(change(before, after))).toContain(`recreate: [{ kind: ${rule.kind}, name: ${rule.name} }]`);
  expect(refused(change(before, after, { recreate: [rule] }))).toEqual([]);
  const ignore = [{ ...rule, paths: [`/${field.replaceAll(".", "/")}`] }];
  expect(refused(change(before, after, { drift: { ignore } }))).toEqual([]);
});

it.each<[string, KubeObject, KubeObject]>([
  ["a default that is written out", set("1Gi"), set("1Gi", { replicas: 3, podManagementPolicy: "OrderedReady" })],
  ["the same size in another unit", set("1Gi"), set("1024Mi")],
  ["a size that becomes a variable", set("1Gi"), set("${SIZE}")],
  ["an address that is no longer written", service("till", { clusterIP: "10.43.0.9" }), service("till")],
  ["the default type of a Secret", secret({}), secret({ type: "Opaque" })],
  ["a ConfigMap that becomes immutable", configMap("till", { text: "a" }), frozen("b")],
])("%s is not refused", (_title, before, after) => {
  expect(refused(change(before, after))).toEqual([]);
});

it("the default of a variable counts as its value", () => {
  const sized = (number: number, size: string) =>
    pos(number, [set("${SIZE}")], { variables: { SIZE: { default: size } } });
  expect(refused(update(pos(1, [set("1Gi")]), sized(2, "1Gi")))).toEqual([]);
  expect(refusedKinds(update(sized(1, "1Gi"), sized(2, "2Gi")))).toEqual(["immutable-field"]);
});

it("`recreate` does not enlarge a claim, which a warning says", () => {
  const version = change(set("1Gi"), set("2Gi"), { recreate: [{ kind: "StatefulSet" }] });
  expect(checkVersion(version, NO_FACTS).warnings).toEqual([
    expect.stringMatching(/keep their current size.*data-db-0/),
  ]);
});

it("the way back from an update that Kubernetes has refused passes", () => {
  const named = pos(2, [set("2Gi")]);
  const baseline = { named, others: [other("unfinished", named)] };
  expect(refused(update(pos(1, [set("1Gi")]), pos(3, [set("1Gi", { replicas: 2 })]), baseline))).toEqual([]);
});
