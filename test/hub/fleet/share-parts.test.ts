import * as fc from "fast-check";
import { expect, test } from "vitest";
import { sharingParts } from "../../../hub/fleet/share-parts.ts";

const { text } = fc.letrec<{ text: string }>((tie) => ({
  text: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom("0", "null", '"a"', "{}", "[]"),
    fc.array(tie("text"), { maxLength: 2 }).map((items) => `[${items}]`),
    fc
      .array(fc.tuple(fc.constantFrom("a", "0", "length", "__proto__"), tie("text")), { maxLength: 3 })
      .map((fields) => `{${fields.map(([key, value]) => `"${key}":${value}`)}}`),
  ),
}));

test("no value differs for the parts that it shares with its neighbours", async () => {
  const keepsAll = fc.property(fc.array(text, { minLength: 8 }), (texts) => {
    const share = sharingParts();
    const shared = texts.map((each) => share(JSON.parse(each)));
    expect(JSON.stringify(shared)).toBe(JSON.stringify(JSON.parse(`[${texts}]`)));
  });
  await fc.assert(keepsAll, { seed: 1, numRuns: 500 });
});

test("an equal part is kept once, although the rest differs", () => {
  const share = sharingParts();
  const [first, , third] = [1, 2, 3].map((age) => share({ items: [{ age, day: { crashes: 0 } }] }));
  expect(third?.items[0]?.day).toBe(first?.items[0]?.day);
});
