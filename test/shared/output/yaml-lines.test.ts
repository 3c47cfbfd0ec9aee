import { expect, it } from "vitest";
import { parse } from "yaml";
import { yamlLines } from "../../../shared/output/yaml-lines.ts";
import { fc } from "../../support/property.ts";

it("indents lists and objects as blocks", () => {
  const sites = [{ id: "s-1", labels: {}, runs: [{ version: "1.10" }, ["a"]] }, null];
  expect(yamlLines(sites)).toEqual([
    "- id: s-1",
    "  labels: {}",
    "  runs:",
    "    - version: '1.10'",
    "    - - a",
    "- null",
  ]);
});

const parts = fc.constantFrom(
  "no",
  "1",
  ".",
  "\n",
  " ",
  "\t",
  ":",
  "#",
  "-",
  "---",
  "'",
  '"',
  "<<",
  "~",
  "?",
  "ü",
  "\ufeff",
);
const text = fc.oneof(fc.string(), fc.string({ unit: parts, maxLength: 4 }));
const data = fc.anything({ key: text, values: [text, fc.integer(), fc.boolean(), fc.constant(null)] });

it.each(["1.1", "1.2"] as const)("a reader of YAML %s gets the exact values", async (version) => {
  for (const value of await fc.sample(data, { seed: 1, numRuns: 500 })) {
    const read = parse(yamlLines([value]).join("\n"), { version });
    expect(JSON.stringify(read)).toBe(JSON.stringify([value]));
  }
});
