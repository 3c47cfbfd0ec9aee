import { expect, test } from "vitest";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { parseSelector } from "../../../shared/contract/documents/parse-selector.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { labelSelector } from "../../lab/kube/selectors.ts";
import { fc } from "../../support/property.ts";

test.each([
  ["", true],
  ["ring=lab", true],
  ["ring==lab , role = store", true],
  ["ring!=lab", false],
  ["region!=north", true],
  ["ring in (canary, lab),role", true],
  ["ring notin (canary,lab)", false],
  ["!ring", false],
  ["! retired,example.com/till=2", true],
])("%s matches: %s", (text, expected) => {
  const labels = { ring: "lab", role: "store", "example.com/till": "2" };
  expect(matchesLabels(parseSelector(text), labels)).toBe(expected);
});

test.each([
  "ring=lab,",
  ",ring",
  "ring=lab=2",
  "ring in lab",
  "ring in (lab",
  "ring in ()x",
  "ring > 3",
  "-x=1",
  "a b",
])("%s is refused with an example", (text) => {
  expect(() => parseSelector(text)).toThrow(/is not a label selector/);
});

test("it selects what the API server selects", async () => {
  const key = fc.constantFrom("ring", "role");
  const value = fc.constantFrom("lab", "store", "x-1");
  const set = fc.tuple(key, fc.constantFrom(" in ", " notin "), fc.array(value, { minLength: 1, maxLength: 3 }));
  const term = fc.oneof(
    fc.tuple(key, fc.constantFrom("=", "==", "!="), value).map((parts) => parts.join("")),
    set.map(([name, operator, values]) => `${name}${operator}(${values.join(",")})`),
    key,
    key.map((name) => `!${name}`),
  );
  const labels = fc.dictionary(key, value, { noNullPrototype: true });
  await fc.assert(
    fc.property(fc.array(term, { maxLength: 4 }), labels, (terms, given) => {
      const text = terms.join(",");
      const object: KubeObject = { apiVersion: "v1", kind: "Site", metadata: { name: "s", labels: given } };
      expect(matchesLabels(parseSelector(text), given)).toBe(labelSelector(text)(object));
    }),
  );
});
