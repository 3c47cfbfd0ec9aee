import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { CASES } from "./cases.ts";
import { PLANTED_BUGS } from "./planted-bugs.ts";
import { promises } from "./run-in-child.ts";

/** These take minutes of processor time, and get a small share of it next to other tests. */
const LONG = { timeout: 2_400_000 };

it("each written case ends as people expect", LONG, async () => {
  expect(await promises("--cases")).toBe(`${CASES.length} passed, 0 failed, 0 skipped\n`);
});

it("the oracle notices each planted bug @long", LONG, async () => {
  expect(await promises("--planted")).toContain(`\n${PLANTED_BUGS.length} passed, 0 failed`);
});

it("an object that moves to another bundle always has one owner, and is never deleted", LONG, async () => {
  expect(await promises("--moves", "60")).toBe("60 passed, 0 failed, 0 skipped\n");
});

it("after a visit, a ship runs what its online twin runs", LONG, async () => {
  expect(await promises("--ships", "300")).toBe("300 passed, 0 failed, 0 skipped\n");
});

it("the oracle imports nothing from outside its folder", () => {
  const folder = join(import.meta.dirname, "oracle");
  const imports = readdirSync(folder).flatMap(
    (file) => readFileSync(join(folder, file), "utf8").match(/ from "[^"]+"/g) ?? [],
  );
  expect(imports.length).toBeGreaterThan(0);
  expect(imports.filter((text) => !/"\.\/\w+\.ts"/.test(text))).toEqual([]);
});
