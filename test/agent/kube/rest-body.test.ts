import { describe, expect, test } from "vitest";
import { applyBody, asKubeObject } from "../../../agent/kube/rest-body.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { anyCharacter, fc } from "../../support/property.ts";

const object = (data: Record<string, string>): KubeObject => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name: "a", namespace: "shop" },
  data,
});

describe("the body of an apply", () => {
  test("is JSON that YAML reads in the same way", async () => {
    await fc.assert(
      fc.property(fc.dictionary(fc.string({ unit: anyCharacter }), fc.string({ unit: anyCharacter })), (data) => {
        const body = applyBody(object(data));
        expect(JSON.parse(body)).toEqual(object(data));
        expect(body).not.toMatch(/[\u007f-\u009f\u2028\u2029\ufffe\uffff]/);
        expect(body.isWellFormed()).toBe(true);
      }),
    );
  });

  test("does not escape characters beyond U+FFFF", () => expect(applyBody(object({ a: "𝄞" }))).toContain('"𝄞"'));

  test.each([
    ["a value", object({ a: "x\ud834" }), "/data/a"],
    ["a key", object({ "\udd1e": "x" }), "/data/"],
    ["an item of a list", { ...object({}), list: [{ deep: ["ok", "\ud834\ud834"] }] }, "/list/0/deep/1"],
  ])("is refused with half a surrogate pair in %s, and names the path", (_, broken, path) => {
    expect(() => applyBody(broken)).toThrow(
      expect.objectContaining({ code: "malformed", where: expect.stringContaining(`v1 ConfigMap shop/a ${path}`) }),
    );
  });
});

test("an object needs a name, and a list item gets the type of its list", () => {
  expect(asKubeObject({ apiVersion: "v1", kind: "ConfigMap", metadata: {} })).toBeUndefined();
  expect(asKubeObject({ metadata: { name: "a" } })).toBeUndefined();
  expect(asKubeObject([])).toBeUndefined();
  const list = { apiVersion: "v1", kind: "ConfigMap" };
  expect(asKubeObject({ metadata: { name: "a" } }, list)).toEqual({ ...list, metadata: { name: "a" } });
});
