import { expect, it } from "vitest";
import { valueAt } from "../../../agent/apply/differences.ts";
import { restoringManifest } from "../../../agent/apply/earlier-values.ts";
import { inOneApiVersion } from "../../../agent/apply/old-api-versions.ts";
import { withUnpinnedImages } from "../../../agent/apply/unpinned-images.ts";
import { type JsonObject, type KubeObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { ignoredFieldsOf } from "../../../shared/render/ignored-fields.ts";
import { IMAGE } from "../../shared/render/sample.ts";
import { till } from "../observe/custom-kind.ts";

function entry(manager: string, version: string, spec: JsonObject): JsonObject {
  const apiVersion = `example.com/${version}`;
  return { manager, operation: "Apply", apiVersion, fieldsType: "FieldsV1", fieldsV1: { "f:spec": spec } };
}

const managed = (...managedFields: JsonObject[]): KubeObject => ({
  ...till(),
  metadata: { name: "till", managedFields },
});

it("the managers of an old API version keep their fields in the new version", () => {
  const entries = (version: string) => [
    entry("skerry", "v1", { "f:a": {} }),
    entry("operator", version, { "f:b": {} }),
  ];
  expect(inOneApiVersion(managed(...entries("v1beta1")))?.managedFields).toEqual(entries("v1"));
  expect(inOneApiVersion(managed(...entries("v1")))).toBeNull();
});

it("a restored object keeps an earlier null", () => {
  const live = managed(entry("operator", "v1", { "f:limits": {}, "f:address": {} }));
  expect(restoringManifest(till({ limits: null, address: "old" }), live)).toEqual(till({ limits: null }));
});

it("a field path can name a list item by its position, and finds nothing in what is no list", () => {
  const secondOf = (spec: JsonObject) => valueAt(till(spec), ["f:spec", "f:drawers", "i:1"]);
  expect([secondOf({ drawers: ["a", "b"] }), secondOf({ drawers: "ab" })]).toEqual(["b", undefined]);
});

it("with `only: digest`, list items without a name are compared by position, and a new list is pinned", () => {
  const tag = "registry.example/till:1";
  const running = (...images: string[]) => till({ steps: images.map((image, index) => ({ image, index })) });
  const desired = running(IMAGE, IMAGE);
  const rules = ignoredFieldsOf(desired, refOf(desired), [{ paths: ["/spec/steps/1/image"], only: "digest" }]);
  expect(withUnpinnedImages(desired, running(tag, tag), rules)).toEqual(running(IMAGE, tag));
  expect(withUnpinnedImages(desired, running(tag, "other:1"), rules)).toEqual(desired);
  expect(withUnpinnedImages(desired, till({}), rules)).toEqual(desired);
});
