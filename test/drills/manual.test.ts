import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { ALL_DRILLS, TABLE_HEAD, tableRow } from "./table.ts";

const read = (page: string): string => readFileSync(new URL(`../../${page}`, import.meta.url), "utf8");
const [, rest = ""] = read("test/drills/README.md").split(`${TABLE_HEAD}\n`);
const rows = rest.slice(0, rest.indexOf("\n\n")).split("\n");

test("the README of the drills has the table that the drills must print", () => {
  expect(rows).toEqual(ALL_DRILLS.map(({ name, expected }) => tableRow(name, expected)));
});

test("the README has the figures of that table", () => {
  const count = (cell: RegExp): number => rows.filter((row) => cell.test(row)).length;
  const [stopped, visited] = [count(/\| (?:no site|first wave) \|/), count(/\| by a visit \|/)];
  expect(read("README.md")).toContain(`| ${stopped} of ${rows.length}, and ${visited} needed a visit |`);
});
