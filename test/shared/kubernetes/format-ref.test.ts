import { expect, test } from "vitest";
import { formatRef, refOf } from "../../../shared/kubernetes/kube-object.ts";

test("a remembered name cannot become stale", () => {
  const ref = refOf({ apiVersion: "v1", kind: "Service", metadata: { namespace: "shop", name: "till" } });
  const copy = { ...ref };
  expect([ref, ref, copy].map(formatRef)).toEqual(Array(3).fill("v1 Service shop/till"));
  expect(() => Object.assign(ref, { name: "scale" })).toThrow(TypeError);
  copy.name = "scale";
  expect(formatRef(copy)).toBe("v1 Service shop/scale");
});
