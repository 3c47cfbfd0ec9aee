import { expect, test } from "vitest";
import { neededRights } from "../../../cli/build/checks/needed-rights.ts";
import type { Delegation } from "../../../shared/contract/documents/root.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";

const PRESENT: Delegation = {
  pattern: "pos*",
  keys: ["a"],
  threshold: 1,
  epoch: 3,
  namespaces: ["shop"],
  kinds: ["*"],
};
const object = (apiVersion: string, kind: string, namespace?: string, spec = {}): KubeObject => ({
  apiVersion,
  kind,
  metadata: { name: "a", ...(namespace !== undefined && { namespace }) },
  spec,
});
const needs = (objects: KubeObject[], present = PRESENT) =>
  neededRights(
    "pos",
    present,
    objects.map((each) => ({ path: "0.json", object: each })),
  )?.delegation;
const DEFINITION = object("apiextensions.k8s.io/v1", "CustomResourceDefinition", undefined, {
  group: "example.com",
  scope: "Cluster",
  names: { kind: "Till" },
});

test.each<[string, KubeObject[], Partial<Delegation>]>([
  ["a cluster-wide kind", [object("v1", "PersistentVolume")], { kinds: ["*", "PersistentVolume"] }],
  [
    "a kind that installs software",
    [object("helm.cattle.io/v1", "HelmChart", "shop")],
    { kinds: ["*", "HelmChart.helm.cattle.io"], threshold: 2 },
  ],
  [
    "a custom kind that its definition makes cluster-wide",
    [object("example.com/v1", "Till"), DEFINITION],
    { kinds: ["*", "Till.example.com", "CustomResourceDefinition.apiextensions.k8s.io"] },
  ],
  [
    "a custom kind in another namespace",
    [object("example.com/v1", "Scale", "bank")],
    { kinds: ["*", "*.example.com"], namespaces: ["shop", "bank"] },
  ],
])("%s gets no more than it needs, and for this bundle only", (_title, objects, wider) => {
  expect(needs(objects)).toEqual({ ...PRESENT, pattern: "pos", ...wider });
});

test("Pod Security rises to the lowest level that allows all Pods", () => {
  const pod = (spec: object) => object("v1", "Pod", "shop", { containers: [{ name: "a" }], ...spec });
  const restricted: Delegation = { ...PRESENT, podSecurity: "restricted" };
  expect(needs([pod({})], restricted)?.podSecurity).toBe("baseline");
  expect(needs([pod({ hostPID: true }), pod({})], restricted)?.podSecurity).toBe("privileged");
});

test("no delegation is offered for a forgotten namespace, or for that of the agent", () => {
  const objects = [object("v1", "Service"), object("example.com/v1", "Till"), object("v1", "Secret", "skerry-system")];
  expect(needs(objects)).toBeUndefined();
});
