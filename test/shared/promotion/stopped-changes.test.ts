import { expect, test } from "vitest";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { JsonObject } from "../../../shared/kubernetes/kube-object.ts";
import type { VersionContent } from "../../../shared/mirror/compare-versions.ts";
import {
  changedFields,
  checkedStopInputs,
  checkedStops,
  keptChanges,
} from "../../../shared/promotion/stopped-changes.ts";

function versionWith(objects: readonly JsonObject[]): VersionContent {
  const manifest = { name: "pos", epoch: 1, seq: 1, floor: [1, 1], prev: null } as unknown as BundleManifest;
  const files = objects.map((each, index) => ({ path: `${index}.json`, bytes: Buffer.from(JSON.stringify(each)) }));
  return { manifest, files };
}

function object(kind: string, name: string, rest: JsonObject = {}): JsonObject {
  return { apiVersion: "v1", kind, metadata: { name, namespace: "shop" }, ...rest };
}

const till = (container: JsonObject): JsonObject[] => [
  object("Pod", "till", { spec: { containers: [{ name: "till", image: "till:1", ...container }] } }),
];
const env = (...pairs: string[]): JsonObject[] =>
  till({ env: pairs.map((pair) => ({ name: pair[0] ?? "", value: pair.slice(2) })) });
const args = (...list: string[]): JsonObject[] => till({ args: list });
const config = (text: string, name = "till"): JsonObject[] => [object("ConfigMap", name, { data: { ini: text } })];
const job = (name: string): JsonObject[] => [object("Job", name)];

type Row = [why: string, good: JsonObject[], stopped: JsonObject[], next: JsonObject[]];

function kept(...[good, stopped, next]: JsonObject[][]): string[] {
  return keptChanges(versionWith(next ?? []), { stopped: versionWith(stopped ?? []), good: versionWith(good ?? []) });
}

test.each<Row>([
  ["the image stays", till({}), till({ image: "till:2" }), till({ image: "till:2", tty: true })],
  ["a variable moves down its list", env("A=1"), env("A=1", "B=1"), env("C=1", "A=1", "B=1")],
  ["a variable stays deleted", env("A=1", "B=1"), env("B=1"), env("C=1", "B=1")],
  ["another argument is added", args("-a"), args("-a", "-b"), args("-c", "-a", "-b")],
  ["the arguments stay swapped", args("a", "b"), args("b", "a"), args("b", "a")],
  ["another line of the file changes", config("a=1\nb=1"), config("a=2\nb=1"), config("a=2\nb=2")],
  ["a line stays deleted", config("a=1\nb=1\n"), config("b=1\n"), config("b=2\n")],
  [
    "a generated name changes again",
    config("a=1\nb=1", "till-2222222222"),
    config("a=2\nb=1", "till-4444444444"),
    config("a=2\nb=2", "till-5555555555"),
  ],
  ["a new object stays", till({}), [...till({}), ...job("clean")], [...env("A=1"), ...job("clean")]],
  ["an object stays deleted", [...till({}), ...config("a")], till({}), env("A=1")],
  [
    "a new map gets another key",
    till({}),
    till({ resources: { limits: { memory: "1Mi" } } }),
    till({ resources: { limits: { memory: "1Mi", cpu: "1" } } }),
  ],
])("a stopped change is found if %s", (_why, ...versions) => {
  expect(kept(...versions)).toHaveLength(1);
});

test.each<Row>([
  ["the image is newer", till({}), till({ image: "till:2" }), till({ image: "till:3" })],
  ["the change is taken out", env("A=1"), env("A=2"), env("A=1", "B=2")],
  ["a new variable gets another value", env("A=1"), env("A=1", "B=1"), env("A=1", "B=2")],
  ["an argument is replaced in another way", args("-p", "80"), args("-p", "81"), args("-p", "82")],
  ["a line is replaced in another way", config("a=1\nb=1"), config("a=2\nb=1"), config("a=3\nb=1")],
  [
    "only the generated name is new in both",
    config("a=1\nb=1", "till-2222222222"),
    config("a=2\nb=1", "till-4444444444"),
    config("a=1\nb=2", "till-5555555555"),
  ],
  ["each version has its own Job", job("migrate-1"), job("migrate-2"), job("migrate-3")],
  ["only the build has added it", till({}), till({ imagePullPolicy: "Never" }), till({ imagePullPolicy: "Never" })],
])("no stopped change is found if %s", (_why, ...versions) => {
  expect(kept(...versions)).toEqual([]);
});

test("a change that the stable version has counts no longer, but the other changes do", () => {
  const stop = { good: versionWith(env("A=1", "B=1")), stopped: versionWith(env("A=2", "B=2")) };
  expect(keptChanges(stop.stopped, stop, versionWith(env("A=2", "B=1")))).toEqual([
    "v1 Pod shop/till /spec/containers/0/env/1/value",
  ]);
});

test("the changed fields of two versions say what each has become", () => {
  const fields = changedFields(versionWith(till({})), versionWith([...till({ image: "till:2" }), ...job("clean")]));
  expect(Object.fromEntries(fields)).toEqual({
    "v1 Job shop/clean": "create",
    "v1 Pod shop/till /spec/containers/0/image": '"till:2"',
  });
});

test("the checked stops are recorded in one order, and not at all if there are none", () => {
  expect(checkedStops(checkedStopInputs(["1.3.0", "1.2.0", "1.3.0"]))).toEqual(["1.2.0", "1.3.0"]);
  expect(checkedStopInputs([])).toEqual({});
  expect(checkedStops({})).toEqual([]);
});
