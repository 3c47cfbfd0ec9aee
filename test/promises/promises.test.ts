import { execFile } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { CASES } from "./cases.ts";
import { PLANTED_BUGS } from "./planted-bugs.ts";
import { RELEASED_SCENES } from "./scenes.ts";

const run = promisify(execFile);

/** In a process of its own, because functions of the product are replaced when they load. */
async function promises(...args: string[]): Promise<string> {
  const command = ["--max-semi-space-size=64", join(import.meta.dirname, "run.ts"), ...args];
  const { stdout, stderr } = await run(process.execPath, command).catch((error) => error);
  return `${stderr}${stdout}`;
}

it("each written case ends as people expect", async () => {
  expect(await promises("--cases")).toBe(`${CASES.length} passed, 0 failed, 0 skipped\n`);
});

it.each(RELEASED_SCENES)("no two actions break a promise in the scene %s", { timeout: 1_200_000 }, async (scene) => {
  expect(await promises("--scene", scene, "--depth", "2", "--rare", "0")).toMatch(
    /\n\d{3,} passed, 0 failed, 0 skipped\n$/,
  );
});

it("the oracle notices each planted bug", async () => {
  expect(await promises("--planted")).toContain(`\n${PLANTED_BUGS.length} passed, 0 failed`);
});

it("the oracle imports nothing from outside its folder", () => {
  const folder = join(import.meta.dirname, "oracle");
  const imports = readdirSync(folder).flatMap(
    (file) => readFileSync(join(folder, file), "utf8").match(/ from "[^"]+"/g) ?? [],
  );
  expect(imports.length).toBeGreaterThan(0);
  expect(imports.filter((text) => !/"\.\/\w+\.ts"/.test(text))).toEqual([]);
});
