import { expect, test } from "vitest";
import { jsonPieces } from "../../../hub/http/json-pieces.ts";

const sites = Array.from({ length: 20_000 }, (_, index) => ({ id: `Zürich ${index}` }));

test.each([{}, { a: undefined, b: [], c: [undefined, null, [1]], 'd"': { e: null } }, { sites, runs: sites }])(
  "the pieces are the JSON of the object (%#)",
  (data) => expect(Buffer.concat([...jsonPieces(data)]).toString()).toBe(JSON.stringify(data)),
);

test("a large object is never one string", () => {
  const sizes = Array.from(jsonPieces({ sites }), ({ length }) => length);
  expect(Math.max(...sizes)).toBeLessThan(128 * 1024);
});
