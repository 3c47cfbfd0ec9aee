import { expect, test } from "vitest";
import { containsWords, searchWords } from "../../../hub/views/pages/search-words.ts";

test.each([
  ["Kiel 2 offline", "kiel 2", ["offline"]],
  ["rolled back Kiel 23", "kiel 23", ["rolled back"]],
  ["Kiel", null, ["Kiel"]],
  ['"no space left" disk', null, ["no space left", "disk"]],
  ["„no space“ “left”", null, ["no space", "left"]],
  ['"no spa', null, ["no spa"]],
  ['""', null, []],
  ["ring=lab,region in (north, south) disk", null, ["ring=lab,region in (north, south)", "disk"]],
])("the search %s", (search, name, words) => {
  expect(searchWords(search, ["Kiel 2", "Kiel 3", "Kiel 23"], ["rolled back"])).toEqual({ name, words });
});

test.each([
  ["kiel 23", "kiel 2", false],
  ["kiel 2, harbour", "kiel 2", true],
  ["pos@11.20.0", "1.20.0", false],
  ["pos@1.20.0", "1.20.0", true],
  ["pos@1.20.0", "1.20", true],
  ["s-0017", "17", true],
])("%s contains %s: %s", (text, words, expected) => {
  expect(containsWords(text, words)).toBe(expected);
});
