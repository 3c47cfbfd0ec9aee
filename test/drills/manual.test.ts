import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { DRILLS, TABLE_HEAD, tableRow } from "./drills.ts";

const read = (page: string): string => readFileSync(new URL(`../../${page}`, import.meta.url), "utf8");

test("the guide has the table that the drills must print", () => {
  const rows = DRILLS.map(({ name, expected }) => tableRow(name, expected));
  expect(read("docs/operate/safe-release.md")).toContain(`${[TABLE_HEAD, ...rows].join("\n")}\n\n`);
});

test("the README has the figures of that table", () => {
  const stopped = DRILLS.filter(({ expected }) => ["no site", "first wave"].includes(expected.reached));
  const visited = DRILLS.filter(({ expected }) => expected.back === "by a visit");
  expect(read("README.md")).toContain(
    `| ${stopped.length} of ${DRILLS.length}, and ${visited.length} needed a visit |`,
  );
});
